#include "controller/rpc/admin_service.h"

#include <absl/strings/str_cat.h>

#include <string>
#include <utility>

#include "common/refusals.h"
#include "controller/rpc/methods.h"

namespace barnabas::controller {
namespace {

constexpr char kListEventsMethod[] = "ListEvents";
// An idle stream notices within this time that its client has left or its controller is deposed.
constexpr int32_t kStreamWaitMs = 1000;
constexpr Duration kSlowReaderPause = std::chrono::milliseconds(20);

struct StreamContext {
  Executor& loop;
  AdminCall call;
};

// Owned by its pending callback. It reads the next page only after the transport has taken the
// previous one, so a slow reader costs one page of memory and skips nothing silently.
class EventStream : public std::enable_shared_from_this<EventStream> {
 public:
  EventStream(std::shared_ptr<StreamContext> context, proto::AdminRequest request,
              std::shared_ptr<GrpcTransport::Watcher> watcher)
      : context_(std::move(context)), request_(std::move(request)), watcher_(std::move(watcher)) {
    request_.mutable_list_events()->set_wait_ms(0);
  }

  void read_page() {
    if (watcher_->is_gone()) return;
    if (watcher_->has_unsent()) return read_page_after(kSlowReaderPause);
    context_->call(
        watcher_->caller(), request_,
        [self = shared_from_this()](const proto::AdminAnswer& page) { self->send(page); });
  }

 private:
  void read_page_after(Duration pause) {
    context_->loop.after(pause, [self = shared_from_this()] { self->read_page(); });
  }

  void send(const proto::AdminAnswer& answer) {
    absl::StatusOr<std::string> bytes = response_of_rpc(kListEventsMethod, answer);
    if (!bytes.ok()) return watcher_->end(bytes.status());
    const proto::ListEventsAnswer& page = answer.list_events();
    // The first page is sent even if empty: it gives the client a token to resume from.
    if (std::exchange(first_, false) || page.gap() || !page.events().empty()) {
      watcher_->tell(*std::move(bytes));
    }
    request_.mutable_list_events()->set_page_token(page.next_page_token());
    request_.mutable_list_events()->set_wait_ms(kStreamWaitMs);
    read_page_after(Duration::zero());
  }

  const std::shared_ptr<StreamContext> context_;
  proto::AdminRequest request_;
  const std::shared_ptr<GrpcTransport::Watcher> watcher_;
  bool first_ = true;
};

}  // namespace

GrpcTransport::Watch event_streams(Executor& loop, AdminCall call) {
  return [context = std::make_shared<StreamContext>(StreamContext{loop, std::move(call)})](
             const Buffer& bytes, std::shared_ptr<GrpcTransport::Watcher> watcher) {
    absl::StatusOr<proto::AdminRequest> request = request_of_rpc(kListEventsMethod, bytes.view());
    if (!request.ok()) return watcher->end(request.status());
    // This handler and each stream hold one reference.
    if (static_cast<size_t>(context.use_count()) > kMaxEventStreams) {
      note_refusal(SharedLimit::kEventReaders);
      return watcher->end(absl::ResourceExhaustedError(
          absl::StrCat("a controller serves at most ", kMaxEventStreams, " event streams")));
    }
    std::make_shared<EventStream>(context, *std::move(request), std::move(watcher))->read_page();
  };
}

void serve_admin_service(GrpcTransport& transport, Executor& loop, const AdminCall& call,
                         GrpcTransport::Admit admit, std::function<size_t()> count_partitions) {
  const std::string& service = admin_service().full_name();
  transport.serve(
      service, loop,
      [call, count_partitions = std::move(count_partitions)](
          const Caller& caller, const std::string& method, const Buffer& bytes,
          GrpcTransport::Respond respond) {
        absl::StatusOr<proto::AdminRequest> request = request_of_rpc(
            method, bytes.view(), kMaxRequestEntries + kEntriesPerPartition * count_partitions());
        if (!request.ok()) return respond(request.status());
        call(caller, *std::move(request),
             [method, respond = std::move(respond)](const proto::AdminAnswer& answer) mutable {
               respond(response_of_rpc(method, answer));
             });
      },
      std::move(admit));
  transport.watch(absl::StrCat("/", service, "/WatchEvents"), loop, event_streams(loop, call));
}

}  // namespace barnabas::controller
