#include "broker/tier/open/opened_store.h"

#include <unistd.h>

#include <string>
#include <string_view>
#include <utility>

#include "common/status.h"
#include "security/web/client.h"
#include "storage/disk/posix_disk.h"
#include "storage/remote/file_store.h"
#include "storage/remote/s3/credential_sources.h"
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
  for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    const auto found = environment.find(name);
    if (found != environment.end() && !found->second.empty()) return found->second;
  }
  return s3::Settings().region;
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
  web::ClientOptions options{.cancelled = &cancelled_};
  // The endpoint's CAs need not have signed the certificate of a credentials service.
  ASSIGN_OR_RETURN(credentials_client_, web::make_curl_client(options));
  options.tls.truststore.location = settings.truststore;
  ASSIGN_OR_RETURN(client_, web::make_curl_client(options));
  s3::Environment environment = read_environment();
  const s3::Settings bucket{
      settings.url,        settings.endpoint,   region_of(settings, environment),
      settings.path_style, settings.encryption, settings.kms_key};
  s3::CredentialCache::Load load =
      [this, keys = s3::Credentials{settings.access_key, settings.secret_key},
       environment = std::move(environment),
       region = settings.endpoint.empty() ? bucket.region
                                          : std::string()]() -> absl::StatusOr<s3::Credentials> {
    if (!keys.access_key.empty()) return keys;
    storage::PosixDisk disk;
    ASSIGN_OR_RETURN(const s3::Source source, s3::choose_source(environment, disk));
    return s3::load_credentials(source, environment, region, disk, *credentials_client_);
  };
  ASSIGN_OR_RETURN(objects_, s3::make_s3_store(bucket, std::move(load), clock, *client_));
  return absl::OkStatus();
}

}  // namespace barnabas::tier
