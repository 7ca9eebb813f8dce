#include "controller/events/event_log.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "controller/events/record_events.h"
#include "metadata/records.h"

namespace barnabas::controller {
namespace {

// Bounds the time that one request with a selective filter takes from the controller's loop.
constexpr size_t kMaxRecordsScanned = 20'000;
// A page ends with the event that passes this size.
constexpr size_t kMaxEventPageBytes = size_t{1} << 20;

// The next event to return. `slot` is record number * kMaxEventsPerRecord + event number.
struct EventCursor {
  int64_t index = 0;
  size_t slot = 0;
};

std::optional<EventCursor> parse_cursor(const std::string& token) {
  EventCursor cursor;
  const size_t dot = token.find('.');
  if (dot == std::string::npos || !absl::SimpleAtoi(token.substr(0, dot), &cursor.index) ||
      !absl::SimpleAtoi(token.substr(dot + 1), &cursor.slot) || cursor.index < 1) {
    return std::nullopt;
  }
  return cursor;
}

Failure check_event_filter(const proto::ListEventsRequest& request) {
  if (request.page_size() < 0 || request.wait_ms() < 0) {
    return {ErrorCode::kInvalidRequest, "page_size and wait_ms must not be negative."};
  }
  for (const std::string& type : request.types()) {
    if (event_types().contains(type)) continue;
    return {ErrorCode::kInvalidRequest,
            absl::StrCat("'", type.substr(0, 80), "' is not an event type. The types are ",
                         absl::StrJoin(event_types(), ", "), ".")};
  }
  return {};
}

}  // namespace

class EventLog::PageWriter {
 public:
  PageWriter(const EventLog& log, const metadata::Image& image,
             const proto::ListEventsRequest& request, proto::ListEventsAnswer& page)
      : log_(log),
        image_(image),
        request_(request),
        page_(page),
        limit_(request.page_size() == 0 ? kMaxPageSize
                                        : std::min(request.page_size(), kMaxPageSize)) {}

  // Fills the page and returns where the next one starts.
  EventCursor write(EventCursor cursor) {
    while (cursor.index < log_.end() && !is_full() && scanned_ < kMaxRecordsScanned &&
           write_entry(cursor)) {
      cursor = {cursor.index + 1, 0};
    }
    return cursor;
  }

 private:
  bool is_full() const { return page_.events_size() >= limit_ || bytes_ >= kMaxEventPageBytes; }

  // False: the page became full, and `cursor` is inside the entry.
  bool write_entry(EventCursor& cursor) {
    const Entry& entry = log_.entries_[static_cast<size_t>(cursor.index - log_.first_)];
    if (entry.payload.empty()) {
      if (entry.new_term == Term{0}) return true;
      proto::Event event;
      event.set_type(kControllerElected);
      event.set_detail(absl::StrCat("term ", entry.new_term.value()));
      add(std::move(event), cursor.index, entry.time);
      return true;
    }
    google::protobuf::Arena arena;
    const proto::Decision& decision =
        *CHECK_NOTNULL(metadata::parse_decision(entry.payload, arena));
    const auto count = static_cast<size_t>(decision.records_size());
    for (size_t i = cursor.slot / kMaxEventsPerRecord; i < count; ++i, ++scanned_) {
      size_t slot = i * kMaxEventsPerRecord;
      for (proto::Event& event : events_of(decision.records(static_cast<int>(i)), decision,
                                           [this](const Uuid& id) { return name_of(id); })) {
        if (slot++ < cursor.slot) continue;
        if (is_full()) {
          cursor.slot = slot - 1;
          return false;
        }
        add(std::move(event), cursor.index, entry.time);
      }
    }
    return true;
  }

  void add(proto::Event event, int64_t index, WallTime time) {
    const auto& types = request_.types();
    if (!types.empty() && std::count(types.begin(), types.end(), event.type()) == 0) return;
    if (!request_.topic().empty() && request_.topic() != event.topic()) return;
    event.set_index(index);
    event.set_time_ms(time.time_since_epoch().count());
    bytes_ += event.ByteSizeLong();
    *page_.add_events() = std::move(event);
  }

  std::string name_of(const Uuid& id) const {
    if (const metadata::TopicImage* topic = image_.topic(id)) return topic->name;
    if (const metadata::TrashedTopic* trashed = image_.trashed(id)) return trashed->topic.name;
    const auto removed = log_.removed_names_.find(id);
    return removed == log_.removed_names_.end() ? id.text() : removed->second;
  }

  const EventLog& log_;
  const metadata::Image& image_;
  const proto::ListEventsRequest& request_;
  proto::ListEventsAnswer& page_;
  const int32_t limit_;
  size_t scanned_ = 0;
  size_t bytes_ = 0;
};

void EventLog::restart(LogIndex base, Term term) {
  while (!entries_.empty()) evict_oldest();
  first_ = base.next().value();
  term_ = term;
}

void EventLog::add(LogIndex index, Term term, std::string_view payload,
                   const metadata::Delta& delta) {
  CHECK_EQ(index.value(), end()) << "the event log must have no gaps";
  Entry& entry = entries_.emplace_back();
  entry.time = loop_.clock().wall();
  entry.payload = payload;
  entry.new_term = std::exchange(term_, term) == term ? Term{0} : term;
  for (const auto* removed : {&delta.removed_topics, &delta.purged_topics}) {
    for (const auto& [id, name] : *removed) {
      // The trash has the name until the purge.
      if (removed == &delta.removed_topics && delta.trash.contains(id)) continue;
      entry.removed_topics.push_back(id);
      removed_names_[id] = name;
    }
  }
  bytes_ += sizeof(Entry) + payload.size();
  while (bytes_ > max_bytes_ && entries_.size() > 1) evict_oldest();
  // Waiters run from a timer, because the Raft node takes no requests while it applies entries.
  for (const auto& [id, waiter] : waiters_) {
    if (!waiter.due) wake_after(id, Duration::zero());
  }
}

void EventLog::evict_oldest() {
  for (const Uuid& id : entries_.front().removed_topics) removed_names_.erase(id);
  bytes_ -= sizeof(Entry) + entries_.front().payload.size();
  entries_.pop_front();
  ++first_;
}

void EventLog::when_ready(const proto::ListEventsRequest& request, Task then) {
  const std::optional<EventCursor> cursor = parse_cursor(request.page_token());
  if (!cursor.has_value() || cursor->index < end() || request.wait_ms() <= 0) return then();
  const uint64_t id = ++last_waiter_;
  waiters_.emplace(id, Waiter{.timer = Timer(loop_), .then = std::move(then)});
  wake_after(id, std::min<Duration>(std::chrono::milliseconds(request.wait_ms()), kMaxWait));
}

void EventLog::wake_after(uint64_t id, Duration delay) {
  Waiter& waiter = waiters_.at(id);
  waiter.due = delay == Duration::zero();
  waiter.timer.after(delay, [this, id] { waiters_.extract(id).mapped().then(); });
}

Failure EventLog::list(const metadata::Image& image, const proto::ListEventsRequest& request,
                       proto::ListEventsAnswer& page) const {
  if (Failure failure = check_event_filter(request); failure.failed()) return failure;
  const std::optional<EventCursor> start = request.page_token().empty()
                                               ? EventCursor{request.from_now() ? end() : first_, 0}
                                               : parse_cursor(request.page_token());
  if (!start.has_value() || start->index > end()) {
    return {ErrorCode::kInvalidRequest, "page_token was not issued by this cluster."};
  }
  page.set_gap(start->index < first_);
  const EventCursor next =
      PageWriter(*this, image, request, page).write(page.gap() ? EventCursor{first_, 0} : *start);
  page.set_next_page_token(absl::StrCat(next.index, ".", next.slot));
  page.set_more(next.index < end());
  return {};
}

}  // namespace barnabas::controller
