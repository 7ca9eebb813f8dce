#include "common/config/providers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <fstream>
#include <random>

namespace barnabas {
namespace {

using testing::HasSubstr;
using testing::Not;

class ConfigProviders : public testing::Test {
 protected:
  ConfigProviders() {
    std::ofstream(directory + "/secrets") << "pw=hunter2\nagain=${env:PROVIDED}\n";
    std::ofstream(directory + "/token") << "line\n";
    std::ofstream(directory + "/cut") << "pw=hunter2\\";
    ::setenv("PROVIDED", "from env", 1);
  }

  // The value of `key=text`, or the errors.
  std::string resolved(const std::string& text, const std::string& more = "") {
    properties = Properties::parse(
                     "config.providers=file, dir,env,vault\n"
                     "config.providers.file.class=a.FileConfigProvider\n"
                     "config.providers.dir.class=a.DirectoryConfigProvider\n"
                     "config.providers.env.class=a.EnvVarConfigProvider\n"
                     "config.providers.vault.class=a.VaultProvider\n" +
                         more,
                     "f")
                     .value();
    properties.set("password", text);
    std::vector<ConfigFinding> errors;
    resolve_providers(properties, errors);
    failed = !errors.empty();
    return failed ? errors[0].text : properties.find("password")->value;
  }

  const std::string directory = testing::TempDir();
  Properties properties;
  bool failed = false;
};

TEST_F(ConfigProviders, ReplaceEachPlaceholderOnce) {
  EXPECT_EQ(resolved("a${file:" + directory + "/secrets:pw}b${env:PROVIDED}"), "ahunter2bfrom env");
  EXPECT_EQ(resolved("${dir:" + directory + ":token}"), "line\n");
  EXPECT_EQ(resolved("${file:" + directory + "/secrets:again}"), "${env:PROVIDED}");
  EXPECT_EQ(resolved("$1 ${name} ${"), "$1 ${name} ${");
  EXPECT_THAT(properties.warnings(), testing::IsEmpty());
  EXPECT_EQ(properties.entries().size(), 1U);
}

TEST_F(ConfigProviders, APlaceholderWithoutAValueIsAnErrorThatShowsNoSecret) {
  for (const auto& [text, why] : std::vector<std::pair<std::string, std::string>>{
           {"${env:NOT_PROVIDED}", "is not set"},
           {"${env:a:PROVIDED}", "takes no path"},
           {"${env}", "lacks its key"},
           {"${env:PROVIDED", "final }"},
           {"${file:pw}", "PATH:KEY"},
           {"${file:" + directory + "/secrets:other}", "has no key other"},
           {"${file:" + directory + "/missing:pw}", "No such file"},
           {"${file:" + directory + "/cut:pw}", "is cut"},
           {"${dir:" + directory + ":../token}", "name of a file"},
           {"${vault:a:b}", "Java plugins"}}) {
    EXPECT_THAT(resolved("hunter2" + text), testing::AllOf(HasSubstr(why), Not(HasSubstr("hunt"))));
    EXPECT_TRUE(failed) << text;
  }
}

TEST_F(ConfigProviders, HonourTheirRestrictions) {
  const std::string rules =
      "config.providers.env.param.allowlist.pattern=PROV\n"
      "config.providers.file.param.allowed.paths=/none," +
      directory + "\n";
  EXPECT_THAT(resolved("${env:PROVIDED}", rules), HasSubstr("allowlist.pattern"));
  EXPECT_EQ(resolved("${file:" + directory + "/secrets:pw}", rules), "hunter2");
  EXPECT_THAT(resolved("${file:" + directory + "/../x:pw}", rules), HasSubstr("allowed.paths"));
  EXPECT_THAT(resolved("${file:/none2/x:pw}", rules), HasSubstr("allowed.paths"));
}

TEST_F(ConfigProviders, AnUndeclaredProviderIsAnErrorInASecretAndElsewhereAWarning) {
  EXPECT_THAT(resolved("${other:x}"), HasSubstr("Declare the provider"));
  EXPECT_EQ(resolved("plain", "client.id=${other:x}\n"), "plain");
  ASSERT_EQ(properties.warnings().size(), 1U);
  EXPECT_THAT(properties.warnings()[0].text, HasSubstr("NOT ENFORCED"));
}

TEST_F(ConfigProviders, NoRandomValueKeepsAPlaceholderOfADeclaredProvider) {
  const std::vector<std::string> pieces = {"${", "${env:", "}", ":", "PROVIDED", "PROVIDED}", "x"};
  std::mt19937 random(1);
  int replaced = 0;
  for (int i = 0; i < 3000; ++i) {
    std::string text;
    while (random() % 6 != 0) text += pieces[random() % pieces.size()];
    const std::string value = resolved(text);
    if (failed) continue;
    ASSERT_THAT(value, Not(HasSubstr("${env:"))) << text;
    replaced += value == text ? 0 : 1;
  }
  EXPECT_GT(replaced, 20);
}

}  // namespace
}  // namespace barnabas
