// Subjects and contexts. A context is a namespace with its own ids, such as ".staging".
//
// The registry knows a subject by its qualified name: ":.staging:orders-value", or "orders-value"
// in the default context. A qualified name with an empty local name, ":.staging:" or "", stands for
// the context itself.

#pragma once

#include <string>
#include <string_view>

namespace barnabas::registry {

inline constexpr char kDefaultContext[] = ".";
// Holds no subjects. Every context inherits its config and mode.
inline constexpr char kGlobalContext[] = ".__GLOBAL";
// Starts a prefix that selects subjects of every context.
inline constexpr std::string_view kAnyContext = ":*:";

// The qualified name of `subject` as written in `context`. A context in `subject` itself wins.
std::string qualify(std::string_view context, std::string_view subject);
// The qualified name that stands for `context`.
inline std::string name_of_context(std::string_view context) { return qualify(context, ""); }

std::string_view context_of(std::string_view qualified);
std::string_view local_name(std::string_view qualified);
inline bool is_context(std::string_view qualified) { return local_name(qualified).empty(); }

// A name from a client or a record, in quotes, made short and printable for a message.
std::string quote(std::string_view name);

}  // namespace barnabas::registry
