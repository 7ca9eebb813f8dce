// Converts ACLs and filters from and to protobuf messages with Kafka's field names: the metadata
// record and the messages of the admin API.

#pragma once

#include "security/acl/acl.h"

namespace barnabas::acl {

template <class Message>
Acl acl_of(const Message& message) {
  return {.resource = from_number<Resource>(message.resource_type()),
          .name = message.resource_name(),
          .pattern = from_number<Pattern>(message.pattern_type()),
          .principal = message.principal(),
          .host = message.host(),
          .operation = from_number<Operation>(message.operation()),
          .effect = from_number<Effect>(message.permission_type())};
}

template <class Message>
Filter filter_of(const Message& message) {
  Filter out{.resource = from_number<Resource>(message.resource_type()),
             .pattern = from_number<Pattern>(message.pattern_type()),
             .operation = from_number<Operation>(message.operation()),
             .effect = from_number<Effect>(message.permission_type())};
  if (message.has_resource_name()) out.name = message.resource_name();
  if (message.has_principal()) out.principal = message.principal();
  if (message.has_host()) out.host = message.host();
  return out;
}

template <class AclOrFilter, class Message>
void write_enums(const AclOrFilter& from, Message& to) {
  to.set_resource_type(static_cast<decltype(to.resource_type())>(from.resource));
  to.set_pattern_type(static_cast<decltype(to.pattern_type())>(from.pattern));
  to.set_operation(static_cast<decltype(to.operation())>(from.operation));
  to.set_permission_type(static_cast<decltype(to.permission_type())>(from.effect));
}

template <class Message>
void write_fields(const Acl& acl, Message& to) {
  write_enums(acl, to);
  to.set_resource_name(acl.name);
  to.set_principal(acl.principal);
  to.set_host(acl.host);
}

template <class Message>
void write_fields(const Filter& filter, Message& to) {
  write_enums(filter, to);
  if (filter.name.has_value()) to.set_resource_name(*filter.name);
  if (filter.principal.has_value()) to.set_principal(*filter.principal);
  if (filter.host.has_value()) to.set_host(*filter.host);
}

}  // namespace barnabas::acl
