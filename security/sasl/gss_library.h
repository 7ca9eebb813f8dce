// MIT Kerberos's GSS-API, and owners of its objects. The library is loaded at first use, so a node
// without Kerberos does not need it.

#pragma once

#include <absl/status/statusor.h>
#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace barnabas::sasl {

class GssLibrary {
 public:
  using Name = std::shared_ptr<std::remove_pointer_t<gss_name_t>>;
  using Credential = std::shared_ptr<std::remove_pointer_t<gss_cred_id_t>>;
  // Where credentials are: "keytab", "client_keytab" or "ccache", each with its location.
  using Stores = std::vector<std::pair<const char*, std::string>>;

  // One security context, of a client or of a server.
  class Context {
   public:
    explicit Context(const GssLibrary& library) : gss_(library) {}
    ~Context();
    Context(const Context&) = delete;
    Context& operator=(const Context&) = delete;

    // Both take the peer's token and return the one to send, which may be empty.
    absl::StatusOr<std::string> accept(const Credential& own, std::string_view token);
    absl::StatusOr<std::string> initiate(const Credential& own, const Name& server,
                                         std::string_view token);
    bool is_established() const { return is_established_; }
    const std::string& client() const { return client_; }  // its principal, after accept()
    // With a checksum, and without encryption.
    absl::StatusOr<std::string> wrap(std::string_view message) const;
    absl::StatusOr<std::string> unwrap(std::string_view token) const;

   private:
    const GssLibrary& gss_;
    gss_ctx_id_t context_ = GSS_C_NO_CONTEXT;
    bool is_established_ = false;
    std::string client_;
  };

  static absl::StatusOr<const GssLibrary*> load();

  // `service_at_host`: "kafka@broker1.example.com".
  absl::StatusOr<Name> service_name(const std::string& service_at_host) const;
  // `principal` may be empty. For a client with a keytab, this asks the KDC for a ticket.
  absl::StatusOr<Credential> acquire(const std::string& principal, gss_cred_usage_t usage,
                                     const Stores& stores) const;
  // From krb5.conf; empty if it names none.
  std::string default_realm() const;

 private:
  struct Functions;

  explicit GssLibrary(const Functions& functions) : call_(functions) {}
  absl::StatusOr<Name> import_name(const std::string& text, gss_OID_desc type) const;
  absl::Status failure(OM_uint32 major, OM_uint32 minor) const;
  std::string take(gss_buffer_desc& buffer) const;
  absl::StatusOr<std::string> result(OM_uint32 major, OM_uint32 minor, gss_buffer_desc& out) const;

  const Functions& call_;
};

}  // namespace barnabas::sasl
