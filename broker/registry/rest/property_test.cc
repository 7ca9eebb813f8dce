// Random requests against the registry's invariants. TestRegistry checks that a refused request
// appends nothing.

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <map>

#include "broker/registry/rest/testing/test_registry.h"
#include "broker/registry/state/names.h"

namespace barnabas::registry {
namespace {

class RandomClient {
 public:
  struct Request {
    std::string method, target, body = {};
  };

  explicit RandomClient(Random& random) : random_(random) {}

  Request next() {
    const std::string subject = pick({"a", "a", "b", "c", ":.x:a", ":.x:b"});
    const std::string path = "/subjects/" + subject;
    const std::string scope = pick({subject, subject, "", ":.x:"});
    const std::string permanent = pick({"", "?permanent=true"});
    const uint64_t kind = random_.below(100);
    if (kind < 45) return {"POST", path + "/versions", body()};
    if (kind < 60) return {"DELETE", path + permanent};
    if (kind < 77) return {"DELETE", path + "/versions/" + pick({"1", "2", "3", "-1"}) + permanent};
    if (kind < 83) {
      return {"PUT", "/config/" + scope,
              R"({"compatibility":")" + pick({"NONE", "NONE", "FULL_TRANSITIVE"}) + "\"}"};
    }
    if (kind < 90) {
      return {"PUT", "/mode/" + scope + "?force=true",
              R"({"mode":")" + pick({"IMPORT", "IMPORT", "READWRITE", "READONLY"}) + "\"}"};
    }
    return {"DELETE",
            pick({"/mode/" + scope, "/mode/" + scope, "/config/" + scope, "/contexts/x"})};
  }

 private:
  std::string pick(const std::vector<std::string>& choices) {
    return choices[random_.below(choices.size())];
  }

  std::string body() {
    if (random_.chance(20)) {
      const std::string target = pick({"a", "b", ":.:a"});
      return referrer_body("S", "R", target, static_cast<int32_t>(1 + random_.below(2)));
    }
    const std::string letters = pick({"x", "xY", "xYZ", "X", "y", "xW"});
    if (random_.chance(30)) {
      const uint64_t id = 1 + random_.below(20);
      return avro_body(letters, absl::StrCat("\"id\":", id, ",\"version\":", random_.below(4)));
    }
    return avro_body(letters, pick({"", "", "", R"("metadata":{"sensitive":["x"]})"}));
  }

  Random& random_;
};

// Remembers each acknowledged id for as long as the registry must.
class IdLedger {
 public:
  void acknowledge(TestRegistry& registry, const TestResponse& response, bool is_import) {
    const Id id{context_of(response["subject"]), std::stoi(response["id"])};
    const TestResponse schema = resolve(registry, id);
    ASSERT_EQ(schema["guid"], response["guid"]);
    const bool is_new = schemas_.emplace(id, schema).second;
    int32_t& highest = highest_[id.first];
    // Only an import may choose an id that was in use.
    if (is_new && !is_import) {
      ASSERT_GT(id.second, highest);
    }
    highest = std::max(highest, id.second);
  }

  void check(TestRegistry& registry, bool was_permanent_deletion) {
    std::erase_if(schemas_, [&](const auto& entry) {
      const TestResponse now = resolve(registry, entry.first);
      if (now.code == 40403 && was_permanent_deletion) return true;
      EXPECT_EQ(now, entry.second);
      return false;
    });
  }

 private:
  using Id = std::pair<std::string, int32_t>;

  static TestResponse resolve(TestRegistry& registry, const Id& id) {
    return registry.get(absl::StrCat("/contexts/", id.first, "/schemas/ids/", id.second));
  }

  std::map<Id, TestResponse> schemas_;
  std::map<std::string, int32_t> highest_;
};

void expect_live_references_to_resolve(const Store& store) {
  store.for_each_subject(kAnyContext, [&](const std::string& subject, const Versions& versions) {
    for (const auto& [number, version] : versions) {
      if (version.is_deleted()) continue;
      for (const SchemaReference& reference : version.definition.references) {
        EXPECT_NE(store.find(qualify(context_of(subject), reference.subject), reference.version),
                  nullptr);
      }
    }
  });
}

TEST(RegistryProperties, IdsKeepTheirSchemasAndCompactionChangesNoResponse) {
  std::map<int, int> codes;
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const auto random = seeded_random(seed);
    RandomClient client(*random);
    IdLedger ledger;
    TestRegistry registry;
    // Restarts again and again from its own compacted log, with a cold cache.
    auto twin = std::make_unique<TestRegistry>();
    for (int step = 0; step < 300; ++step) {
      const auto [method, target, body] = client.next();
      SCOPED_TRACE(absl::StrCat("seed ", seed, ", step ", step, ": ", method, " ", target, body));
      const TestResponse response = registry.call(method, target, body);
      ++codes[response.code];
      ASSERT_EQ(twin->call(method, target, body), response);
      if (method == "POST" && response.code == 200) {
        ledger.acknowledge(registry, response, body.find("\"id\":") != std::string::npos);
      }
      ledger.check(registry, target.ends_with("permanent=true"));
      expect_live_references_to_resolve(registry.store);
      ASSERT_EQ(registry.store.repairs(), Records());
      if (random->chance(10)) {
        twin = std::make_unique<TestRegistry>(
            compacted(twin->log, *random, random->chance(50) ? 100 : 40));
        ASSERT_EQ(twin->dump(), registry.dump());
      }
      if (HasFailure()) return;
    }
    ASSERT_EQ(TestRegistry(registry.log).dump(), registry.dump());
  }
  for (const int code : {200, 204, 409, 40404, 40405, 40406, 40407, 42201, 42205, 42206, 42211}) {
    EXPECT_GT(codes[code], 0) << "no request gave " << code;
  }
}

Record random_foreign_record(Random& random) {
  const std::string subject = random.chance(50) ? "a" : ":.x:a";
  const auto number = static_cast<int32_t>(1 + random.below(3));
  const auto id = static_cast<int32_t>(1 + random.below(6));
  const Definition definition{.text = std::make_shared<const std::string>(absl::StrCat(id % 4))};
  Config config;
  config.set_level(*level_named(random.chance(50) ? "FULL" : "NONE"));
  const Record version = schema_record(subject, number, {id, definition, random.chance(30)});
  const Record choices[] = {
      version,
      version,
      version,
      delete_subject_record(subject, number),
      config_record(subject, config),
      mode_record(subject, Mode::kImport),
      context_record(".x"),
      {R"({"keytype":"CLEAR_SUBJECT","subject":")" + subject + "\"}", "{}"},
  };
  Record record = choices[random.below(std::size(choices))];
  if (random.chance(30)) record.key += ' ';
  if (random.chance(25)) record.value.reset();
  return record;
}

TEST(RegistryProperties, CompactionDoesNotChangeAForeignLogAfterItsRepairs) {
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    const auto random = seeded_random(seed);
    TestRegistry registry;
    for (int i = 0; i < 30; ++i) registry.append({random_foreign_record(*random)});
    const std::string before = registry.dump();
    registry.append(registry.store.repairs());
    ASSERT_EQ(registry.dump(), before) << "seed " << seed;
    for (const uint32_t percent : {50, 100}) {
      ASSERT_EQ(TestRegistry(compacted(registry.log, *random, percent)).dump(), before)
          << "seed " << seed;
    }
  }
}

}  // namespace
}  // namespace barnabas::registry
