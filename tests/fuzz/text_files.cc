// Settings files, and the text files of a data directory.

#include <glog/logging.h>

#include "common/config/properties.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/state_files.h"
#include "tests/fuzz/fuzzer.h"

namespace barnabas::fuzz {
namespace {

Seeds text_file_seeds() {
  return {"# comment\r\nnode.id: 1\nlog.dirs = /a\\\n  /b\nname \\u00e9\\t\nssl.key.password=x\n",
          "\xef\xbb\xbfk=v\r# \xe9\r",
          storage::properties_text({{"node.id", "1"}, {"version", "1"}}),
          storage::offset_checkpoint_text({{{"topic", 0}, Offset{7}}}),
          storage::topic_checkpoint_text({{"topic", {Uuid{}, {0, 2}}}}),
          storage::copy_text("0\n7\n"),
          storage::clean_stop_text(BrokerEpoch{7}),
          storage::broker_epoch_text(BrokerEpoch{7}),
          storage::partition_metadata_text(Uuid{}),
          storage::controllers_text({Endpoint{"localhost", 9093}})};
}

// Whatever `parse` accepts, `print` writes back with the same meaning.
template <class Parse, class Print>
bool round_trips(std::string_view text, Parse parse, Print print) {
  const auto parsed = parse(text);
  if (!parsed.ok()) return false;
  const auto again = parse(print(*parsed));
  CHECK(again.ok() && *again == *parsed);
  return true;
}

bool run_text_file(std::string_view input) {
  std::vector<ConfigFinding> findings;
  const Properties settings = Properties::parse_all(input, "server.properties", findings);
  for (const auto& [key, entry] : settings.entries()) CHECK(!settings.where(key).empty());
  bool accepted = first_errors(findings).ok();
  accepted |= storage::parse_properties(input).ok();
  accepted |= round_trips(input, storage::parse_offset_checkpoint, storage::offset_checkpoint_text);
  accepted |= round_trips(input, storage::parse_topic_checkpoint, storage::topic_checkpoint_text);
  if (const auto content = storage::parse_copy(input)) {
    CHECK_EQ(storage::copy_text(*content), input);
    accepted = true;
  }
  accepted |= round_trips(input, storage::parse_clean_stop, storage::clean_stop_text);
  accepted |= round_trips(input, storage::parse_broker_epoch, storage::broker_epoch_text);
  accepted |= round_trips(input, storage::parse_controllers, storage::controllers_text);
  accepted |=
      round_trips(input, storage::parse_partition_metadata, storage::partition_metadata_text);
  return accepted;
}

}  // namespace

const Fuzzer kProperties{"properties", text_file_seeds, run_text_file};

}  // namespace barnabas::fuzz
