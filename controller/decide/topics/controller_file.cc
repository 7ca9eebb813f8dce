#include "controller/decide/topics/controller_file.h"

#include <absl/strings/str_cat.h>

#include "controller/decide/topics/configs.h"
#include "metadata/default_layers.h"

namespace barnabas::controller {

ControllerFileChange decide_controller_file(const metadata::Image& image,
                                            const metadata::ConfigMap& file,
                                            const metadata::ConfigMap& lines,
                                            const Limits& limits) {
  constexpr auto kFile = metadata::ResourceType::kBrokerFile;
  const auto& configs = image.all_configs();
  const auto& cluster = metadata::configs_of(configs, metadata::ResourceType::kBroker, "");
  const auto& published = metadata::configs_of(configs, kFile, metadata::kControllerFile);
  const bool upgraded = image.configs(kFile, metadata::kCreatedWithFiles) == nullptr;
  ControllerFileChange out;
  metadata::ConfigMap values;
  for (const auto& [key, value] : file) {
    const std::string line = lines.contains(key) ? lines.at(key) : absl::StrCat(key, "=", value);
    if (cluster.contains(key)) {
      out.warnings.push_back(
          absl::StrCat(line, " is shadowed by the cluster-wide default ", key, "=", cluster.at(key),
                       ". To clear that, run: ", metadata::unset_command("", key)));
    } else if (upgraded && !published.contains(key)) {
      // The first release ignored this line, and an upgrade changes no effective value.
      out.warnings.push_back(absl::StrCat(
          line, " has no effect in an upgraded cluster: set it in the brokers' files"));
      continue;
    }
    values.emplace(key, value);
  }
  if (!replace_file_values(image, metadata::kControllerFile, values, limits, out.decision)) {
    out.decision.Clear();
    out.warnings.emplace_back(
        "the topic defaults in this controller's file were not applied, because they would change "
        "too many partitions at once. Restart the controller when all replicas are in sync");
  }
  return out;
}

}  // namespace barnabas::controller
