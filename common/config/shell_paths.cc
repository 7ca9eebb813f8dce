#include "common/config/shell_paths.h"

#include <absl/strings/str_cat.h>

namespace barnabas {

void warn_about_shell_paths(ConfigReader& reader) {
  for (const auto& [key, entry] : reader.properties().entries()) {
    const bool is_path = key.ends_with("log.dir") || key == "log.dirs" || key == "audit.log.file" ||
                         key.ends_with(".location");
    const std::string path = reader.text(key, "");
    if (!is_path || entry.origin == "default" || path.find_first_of("~$") != 0) continue;
    reader.warn(key, absl::StrCat(path.substr(0, path.find('/')),
                                  " is not expanded: it is used as a name in the working "
                                  "directory. Write an absolute path"));
  }
}

}  // namespace barnabas
