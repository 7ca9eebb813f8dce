#include "security/sasl/gss_library.h"

#include <dlfcn.h>
#include <krb5/krb5.h>

#include "common/escape.h"
#include "common/status.h"

namespace barnabas::sasl {
namespace {

// The library reads its inputs through pointers that are not const.
gss_buffer_desc gss_input(std::string_view bytes) {
  return {bytes.size(), const_cast<char*>(bytes.data())};
}
gss_OID_desc gss_oid(std::string_view der) {
  return {static_cast<OM_uint32>(der.size()), const_cast<char*>(der.data())};
}

// RFC 1964 and RFC 2743.
constexpr std::string_view kKerberosOid = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
constexpr std::string_view kPrincipalNameOid = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01";
constexpr std::string_view kServiceNameOid = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04";

}  // namespace

struct GssLibrary::Functions {
  template <class Function>
  Function* find(const char* name) {
    void* const found = handle == nullptr ? nullptr : ::dlsym(handle, name);
    is_complete &= found != nullptr;
    return reinterpret_cast<Function*>(found);
  }

  void* handle = ::dlopen("libgssapi_krb5.so.2", RTLD_NOW | RTLD_LOCAL);
  bool is_complete = true;
#define BARNABAS_LOADED(name) decltype(&::name) name = find<decltype(::name)>(#name)
  BARNABAS_LOADED(gss_accept_sec_context);
  BARNABAS_LOADED(gss_acquire_cred_from);
  BARNABAS_LOADED(gss_delete_sec_context);
  BARNABAS_LOADED(gss_display_name);
  BARNABAS_LOADED(gss_display_status);
  BARNABAS_LOADED(gss_import_name);
  BARNABAS_LOADED(gss_init_sec_context);
  BARNABAS_LOADED(gss_release_buffer);
  BARNABAS_LOADED(gss_release_cred);
  BARNABAS_LOADED(gss_release_name);
  BARNABAS_LOADED(gss_unwrap);
  BARNABAS_LOADED(gss_wrap);
  BARNABAS_LOADED(krb5_free_context);
  BARNABAS_LOADED(krb5_free_default_realm);
  BARNABAS_LOADED(krb5_get_default_realm);
  BARNABAS_LOADED(krb5_init_context);
#undef BARNABAS_LOADED
};

absl::StatusOr<const GssLibrary*> GssLibrary::load() {
  static const Functions kFunctions;
  static const GssLibrary kLibrary(kFunctions);
  if (kFunctions.is_complete) return &kLibrary;
  return absl::FailedPreconditionError(
      "libgssapi_krb5.so.2 cannot be loaded: install libgssapi-krb5-2");
}

std::string GssLibrary::take(gss_buffer_desc& buffer) const {
  if (buffer.value == nullptr) return "";
  std::string bytes(static_cast<const char*>(buffer.value), buffer.length);
  OM_uint32 minor = 0;
  call_.gss_release_buffer(&minor, &buffer);
  return bytes;
}

// The mechanism's code says more than the general one, if there is one.
absl::Status GssLibrary::failure(OM_uint32 major, OM_uint32 minor) const {
  std::string text;
  for (const auto& [code, type] : {std::pair(minor, GSS_C_MECH_CODE), {major, GSS_C_GSS_CODE}}) {
    if (code == 0 || (!text.empty() && text != "Success")) continue;
    OM_uint32 ignored = 0;
    OM_uint32 more = 0;
    gss_buffer_desc message = GSS_C_EMPTY_BUFFER;
    call_.gss_display_status(&ignored, code, type, GSS_C_NO_OID, &more, &message);
    text = take(message);
  }
  constexpr size_t kShownBytes = 300;  // it may quote names from a ticket
  return absl::UnauthenticatedError(escape_text(text.substr(0, kShownBytes)));
}

absl::StatusOr<std::string> GssLibrary::result(OM_uint32 major, OM_uint32 minor,
                                               gss_buffer_desc& out) const {
  std::string bytes = take(out);
  if (major != GSS_S_COMPLETE && major != GSS_S_CONTINUE_NEEDED) return failure(major, minor);
  return bytes;
}

absl::StatusOr<GssLibrary::Name> GssLibrary::import_name(const std::string& text,
                                                         gss_OID_desc type) const {
  OM_uint32 minor = 0;
  gss_buffer_desc input = gss_input(text);
  gss_name_t name = GSS_C_NO_NAME;
  const OM_uint32 major = call_.gss_import_name(&minor, &input, &type, &name);
  if (major != GSS_S_COMPLETE) return failure(major, minor);
  return Name(name, [this](gss_name_t unused) {
    OM_uint32 ignored = 0;
    call_.gss_release_name(&ignored, &unused);
  });
}

absl::StatusOr<GssLibrary::Name> GssLibrary::service_name(
    const std::string& service_at_host) const {
  return import_name(service_at_host, gss_oid(kServiceNameOid));
}

absl::StatusOr<GssLibrary::Credential> GssLibrary::acquire(const std::string& principal,
                                                           gss_cred_usage_t usage,
                                                           const Stores& stores) const {
  Name name;
  if (!principal.empty()) {
    ASSIGN_OR_RETURN(name, import_name(principal, gss_oid(kPrincipalNameOid)));
  }
  std::vector<gss_key_value_element_desc> elements;
  for (const auto& [key, value] : stores) elements.push_back({key, value.c_str()});
  const gss_key_value_set_desc store{static_cast<OM_uint32>(elements.size()), elements.data()};
  gss_OID_desc kerberos = gss_oid(kKerberosOid);
  gss_OID_set_desc mechanisms{1, &kerberos};
  OM_uint32 minor = 0;
  gss_cred_id_t credential = GSS_C_NO_CREDENTIAL;
  const OM_uint32 major =
      call_.gss_acquire_cred_from(&minor, name.get(), GSS_C_INDEFINITE, &mechanisms, usage,
                                  stores.empty() ? nullptr : &store, &credential, nullptr, nullptr);
  if (major != GSS_S_COMPLETE) return failure(major, minor);
  return Credential(credential, [this](gss_cred_id_t unused) {
    OM_uint32 ignored = 0;
    call_.gss_release_cred(&ignored, &unused);
  });
}

std::string GssLibrary::default_realm() const {
  krb5_context context = nullptr;
  if (call_.krb5_init_context(&context) != 0) return "";
  char* realm = nullptr;
  std::string text = call_.krb5_get_default_realm(context, &realm) == 0 ? realm : "";
  call_.krb5_free_default_realm(context, realm);
  call_.krb5_free_context(context);
  return text;
}

GssLibrary::Context::~Context() {
  OM_uint32 minor = 0;
  if (context_ != GSS_C_NO_CONTEXT) gss_.call_.gss_delete_sec_context(&minor, &context_, nullptr);
}

absl::StatusOr<std::string> GssLibrary::Context::accept(const Credential& own,
                                                        std::string_view token) {
  OM_uint32 minor = 0;
  OM_uint32 flags = 0;
  gss_buffer_desc input = gss_input(token);
  gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
  gss_name_t peer = GSS_C_NO_NAME;
  const OM_uint32 major =
      gss_.call_.gss_accept_sec_context(&minor, &context_, own.get(), &input, nullptr, &peer,
                                        nullptr, &output, &flags, nullptr, nullptr);
  absl::StatusOr<std::string> reply = gss_.result(major, minor, output);
  if (peer != GSS_C_NO_NAME) {
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    gss_.call_.gss_display_name(&minor, peer, &text, nullptr);
    client_ = gss_.take(text);
    gss_.call_.gss_release_name(&minor, &peer);
  }
  if (reply.ok() && (flags & GSS_C_ANON_FLAG) != 0) {
    return absl::UnauthenticatedError("the ticket is anonymous");
  }
  is_established_ = major == GSS_S_COMPLETE;
  return reply;
}

absl::StatusOr<std::string> GssLibrary::Context::initiate(const Credential& own, const Name& server,
                                                          std::string_view token) {
  OM_uint32 minor = 0;
  gss_OID_desc kerberos = gss_oid(kKerberosOid);
  gss_buffer_desc input = gss_input(token);
  gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
  const OM_uint32 major =
      gss_.call_.gss_init_sec_context(&minor, own.get(), &context_, server.get(), &kerberos,
                                      GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG, 0,
                                      nullptr, &input, nullptr, &output, nullptr, nullptr);
  is_established_ = major == GSS_S_COMPLETE;
  return gss_.result(major, minor, output);
}

absl::StatusOr<std::string> GssLibrary::Context::wrap(std::string_view message) const {
  OM_uint32 minor = 0;
  gss_buffer_desc input = gss_input(message);
  gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
  const OM_uint32 major =
      gss_.call_.gss_wrap(&minor, context_, 0, GSS_C_QOP_DEFAULT, &input, nullptr, &output);
  return gss_.result(major, minor, output);
}

absl::StatusOr<std::string> GssLibrary::Context::unwrap(std::string_view token) const {
  OM_uint32 minor = 0;
  gss_buffer_desc input = gss_input(token);
  gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
  const OM_uint32 major =
      gss_.call_.gss_unwrap(&minor, context_, &input, &output, nullptr, nullptr);
  return gss_.result(major, minor, output);
}

}  // namespace barnabas::sasl
