#include "broker/tier/open/opened_store.h"

#include <absl/strings/str_cat.h>
#include <unistd.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/status.h"
#include "security/web/client.h"
#include "storage/disk/posix_disk.h"
#include "storage/remote/file_store.h"
#include "storage/remote/s3/credential_sources.h"
#include "storage/remote/s3/endpoints.h"
#include "storage/remote/s3/environment.h"
#include "storage/remote/s3/s3_store.h"

namespace barnabas::tier {
namespace {

namespace s3 = storage::s3;

s3::Environment read_environment() {
  s3::Environment out;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const size_t equals = text.find('=');
    if (equals != text.npos) out.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return out;
}

std::string region_of(const broker::TierSettings& settings, const s3::Environment& environment) {
  if (!settings.region.empty()) return settings.region;
  return s3::value_of(environment, "AWS_REGION",
                      s3::value_of(environment, "AWS_DEFAULT_REGION", s3::Settings().region));
}

// The bundle's CAs add to the system's, and an unusable bundle is skipped, so that the variable
// breaks no store that worked without it.
absl::StatusOr<std::unique_ptr<web::Client>> client_with_bundle(
    const web::ClientOptions& options, const std::string& bundle,
    std::vector<std::string>& warnings) {
  if (!bundle.empty()) {
    web::ClientOptions with_bundle = options;
    with_bundle.tls.truststore.location = bundle;
    with_bundle.also_system_cas = true;
    absl::StatusOr<std::unique_ptr<web::Client>> client = web::make_curl_client(with_bundle);
    if (client.ok()) return client;
    warnings.push_back(absl::StrCat("AWS_CA_BUNDLE is not used: ", client.status().message()));
  }
  return web::make_curl_client(options);
}

std::string ambiguity_of(const std::string& variable, const std::string& region) {
  return absl::StrCat("remote.storage.s3.endpoint is empty, so ", variable,
                      ", or its key in the AWS profile, is not followed. Set the endpoint to "
                      "'environment' to follow it, or to ",
                      s3::s3_url(region, {}), " to ignore it");
}

}  // namespace

OpenedStore::OpenedStore() = default;
OpenedStore::~OpenedStore() = default;

absl::StatusOr<std::unique_ptr<OpenedStore>> OpenedStore::open(const broker::TierSettings& settings,
                                                               const Clock& clock, Random& random) {
  constexpr std::string_view kFile = "file://";
  std::unique_ptr<OpenedStore> store(new OpenedStore);
  if (settings.url.starts_with(kFile)) {
    if (!settings.url.starts_with("file:///")) {
      return absl::InvalidArgumentError("a directory needs an absolute path: file:///DIR");
    }
    store->objects_ = storage::make_file_store(
        [] { return std::make_shared<storage::PosixDisk>(); }, settings.url.substr(kFile.size()),
        random, [](const std::string& path) { return ::rmdir(path.c_str()) == 0; });
  } else {
    RETURN_IF_ERROR(store->open_bucket(settings, clock));
  }
  return store;
}

absl::Status OpenedStore::open_bucket(const broker::TierSettings& settings, const Clock& clock) {
  s3::Environment environment = read_environment();
  storage::PosixDisk profile_disk;
  const s3::Environment variables = s3::with_profile(environment, profile_disk);
  web::ClientOptions options{.cancelled = &cancelled_};
  // The endpoint's CAs need not have signed the certificate of a credentials service.
  ASSIGN_OR_RETURN(
      credentials_client_,
      client_with_bundle(options, s3::value_of(variables, "AWS_CA_BUNDLE"), warnings_));
  if (!settings.truststore.empty()) {
    options.tls.truststore.location = settings.truststore;
    ASSIGN_OR_RETURN(client_, web::make_curl_client(options));
  }
  const std::string region = region_of(settings, environment);
  const s3::Endpoints endpoints = s3::choose_endpoints(settings.endpoint, region, variables);
  s3::Settings bucket{settings.url,        endpoints.s3,     region,         settings.path_style,
                      settings.encryption, settings.kms_key, endpoints.hosts};
  if (!endpoints.ignored_variable.empty()) {
    warnings_.push_back(ambiguity_of(endpoints.ignored_variable, region));
    bucket.claimable = absl::FailedPreconditionError(warnings_.back());
  }
  s3::CredentialCache::Load load =
      [this, keys = s3::Credentials{settings.access_key, settings.secret_key},
       environment = std::move(environment),
       sts = endpoints.sts]() -> absl::StatusOr<s3::Credentials> {
    if (!keys.access_key.empty()) return keys;
    storage::PosixDisk disk;
    ASSIGN_OR_RETURN(const s3::Source source, s3::choose_source(environment, disk));
    return s3::load_credentials(source, environment, sts, disk, *credentials_client_);
  };
  ASSIGN_OR_RETURN(objects_,
                   s3::make_s3_store(bucket, std::move(load), clock,
                                     client_ != nullptr ? *client_ : *credentials_client_));
  return absl::OkStatus();
}

}  // namespace barnabas::tier
