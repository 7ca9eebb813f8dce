#include "broker/registry/rest/routes.h"

namespace barnabas::registry {
namespace {

// Clients probe the root to see whether the registry is up.
Reply handle_root(const Environment&, const Operation&) { return Decision<std::string>{"{}"}; }

// Serializers ask whether a topic is associated with a subject, and otherwise use its name. This
// registry has no way to create an association.
Reply handle_list_associations(const Environment&, const Operation&) {
  return Decision<std::string>{"[]"};
}

constexpr Access kRead = Access::kRead, kWrite = Access::kWrite, kDelete = Access::kDelete,
                 kReadSettings = Access::kReadSettings, kChangeSettings = Access::kChangeSettings;
constexpr Body kNoBody = Body::kIgnored;

constexpr Route kRoutes[] = {
    {"GET", "/schemas/ids/{id}", "GetSchema", kRead, handle_get_id, kNoBody, Age::kAny},
    {"GET", "/schemas/ids/{id}/schema", "GetSchemaText", kRead, handle_get_id_text, kNoBody,
     Age::kAny},
    {"GET", "/schemas/ids/{id}/subjects", "ListSchemaSubjects", kRead, handle_list_id_subjects},
    {"GET", "/schemas/ids/{id}/versions", "ListSchemaVersions", kRead, handle_list_id_versions},
    {"GET", "/schemas/guids/{guid}", "GetSchemaByGuid", kRead, handle_get_guid, kNoBody, Age::kAny},
    {"GET", "/schemas/guids/{guid}/ids", "ListGuidIds", kRead, handle_list_guid_ids},
    {"GET", "/schemas/types", "ListSchemaTypes", kRead, handle_list_types, kNoBody, Age::kAny},
    {"GET", "/schemas", "ListSchemas", kRead, handle_list_schemas},

    {"GET", "/subjects", "ListSubjects", kRead, handle_list_subjects},
    {"POST", "/subjects/{subject}", "LookUpSchema", kRead, handle_lookup, Body::kSchema,
     Age::kKnown},
    {"DELETE", "/subjects/{subject}", "DeleteSubject", kDelete, handle_delete_subject},
    {"GET", "/subjects/{subject}/metadata", "GetVersionByMetadata", kRead, handle_get_by_metadata,
     kNoBody, Age::kKnown},
    {"GET", "/subjects/{subject}/versions", "ListVersions", kRead, handle_list_versions},
    {"POST", "/subjects/{subject}/versions", "RegisterSchema", kWrite, handle_register,
     Body::kSchema, Age::kKnown},
    {"GET", "/subjects/{subject}/versions/{version}", "GetVersion", kRead, handle_get_version,
     kNoBody, Age::kKnown},
    {"DELETE", "/subjects/{subject}/versions/{version}", "DeleteVersion", kDelete,
     handle_delete_version},
    {"GET", "/subjects/{subject}/versions/{version}/schema", "GetVersionText", kRead,
     handle_get_version_text, kNoBody, Age::kKnown},
    {"GET", "/subjects/{subject}/versions/{version}/referencedby", "ListReferrers", kRead,
     handle_list_referrers},

    {"POST", "/compatibility/subjects/{subject}/versions", "TestCompatibility", kRead,
     handle_test_compatibility, Body::kSchema},
    {"POST", "/compatibility/subjects/{subject}/versions/{version}", "TestCompatibility", kRead,
     handle_test_compatibility, Body::kSchema},

    {"GET", "/config", "GetConfig", kReadSettings, handle_get_config},
    {"PUT", "/config", "UpdateConfig", kChangeSettings, handle_update_config, Body::kConfig},
    {"DELETE", "/config", "DeleteConfig", kChangeSettings, handle_delete_config},
    {"GET", "/config/{subject}", "GetConfig", kReadSettings, handle_get_config},
    {"PUT", "/config/{subject}", "UpdateConfig", kChangeSettings, handle_update_config,
     Body::kConfig},
    {"DELETE", "/config/{subject}", "DeleteConfig", kChangeSettings, handle_delete_config},

    {"GET", "/mode", "GetMode", kReadSettings, handle_get_mode},
    {"PUT", "/mode", "SetMode", kChangeSettings, handle_set_mode, Body::kMode},
    {"DELETE", "/mode", "DeleteMode", kChangeSettings, handle_delete_mode},
    {"GET", "/mode/{subject}", "GetMode", kReadSettings, handle_get_mode},
    {"PUT", "/mode/{subject}", "SetMode", kChangeSettings, handle_set_mode, Body::kMode},
    {"DELETE", "/mode/{subject}", "DeleteMode", kChangeSettings, handle_delete_mode},

    {"GET", "/contexts", "ListContexts", kRead, handle_list_contexts},
    {"DELETE", "/contexts/{context}", "DeleteContext", kDelete, handle_delete_context},

    {"GET", "/associations/resources/{resource}", "ListAssociations", kRead,
     handle_list_associations, kNoBody, Age::kAny},
    {"GET", "/associations/resources/{namespace}/{resource}", "ListAssociations", kRead,
     handle_list_associations, kNoBody, Age::kAny},
    {"GET", "", "GetRoot", kRead, handle_root, kNoBody, Age::kAny},
    {"POST", "", "GetRoot", kRead, handle_root, kNoBody, Age::kAny},
};

}  // namespace

std::span<const Route> routes() { return kRoutes; }

}  // namespace barnabas::registry
