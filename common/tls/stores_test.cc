#include "common/tls/stores.h"

#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "common/tls/openssl.h"
#include "common/tls/testing.h"

namespace barnabas::tls {
namespace {

using testing::HasSubstr;

class Stores : public testing::Test {
 protected:
  std::string write(const std::string& name, const std::string& bytes) const {
    const std::string path = ca_.plan.directory + "/" + name;
    EXPECT_TRUE(replace_file(path, bytes, 0600).ok());
    return path;
  }
  std::string pkcs12() const {
    const Owned<PKCS12> store(PKCS12_create("hunter2", "broker", read_private_key(own_.key).get(),
                                            read_certificates(own_.chain)[0].get(), nullptr, 0, 0,
                                            1, 1, 0));
    const Owned<BIO> out(BIO_new(BIO_s_mem()));
    i2d_PKCS12_bio(out.get(), store.get());
    return text_of(out.get());
  }
  static std::string error_of(const KeyStore& keystore) {
    return std::string(load_credentials({.keystore = keystore}).status().message());
  }

  TestAuthority ca_;
  const Credentials own_ = load_credentials(ca_.settings("broker-1")).value();
};

TEST_F(Stores, EveryFormatGivesTheSameKeyPair) {
  std::string joined_key = own_.key;
  std::string joined_chain = own_.chain;
  std::ranges::replace(joined_key, '\n', ' ');
  std::erase(joined_chain, '\n');
  const Owned<BIO> encrypted(BIO_new(BIO_s_mem()));
  std::string password = "hunter2";
  PEM_write_bio_PKCS8PrivateKey(encrypted.get(), read_private_key(own_.key).get(),
                                EVP_aes_128_cbc(), nullptr, 0, nullptr, password.data());
  const std::string certificate = write("tls.crt", own_.chain);
  for (const KeyStore& store :
       std::vector<KeyStore>{{.location = write("a.p12", pkcs12()), .password = "hunter2"},
                             {.location = write("chain-first.pem", own_.chain + own_.key)},
                             {.location = certificate, .key_location = write("tls.key", own_.key)},
                             {.location = certificate,
                              .key_location = write("locked.key", text_of(encrypted.get())),
                              .key_password = "hunter2"},
                             {.key = joined_key, .certificate_chain = joined_chain}}) {
    const auto loaded = load_credentials({.keystore = store});
    ASSERT_TRUE(loaded.ok()) << loaded.status();
    EXPECT_EQ(loaded->key, own_.key);
    EXPECT_EQ(loaded->chain, own_.chain);
  }
}

TEST_F(Stores, TheLayoutOfAPemFileDoesNotMatter) {
  const std::vector<std::string> breaks = {"\n    ", "\r", " \r\n\t", "\n\n",
                                           "",       " ",  "\\n",     "\n\xc2\xa0"};
  std::minstd_rand random(1);
  for (int round = 0; round < 20; ++round) {
    std::string text = "\xef\xbb\xbf  ";
    for (const char c : own_.chain + own_.key) {
      text += c == '\n' ? breaks[random() % breaks.size()] : std::string(1, c);
    }
    const auto loaded = load_credentials({.keystore = {.location = write("a.pem", text)}});
    ASSERT_TRUE(loaded.ok()) << round << loaded.status();
    ASSERT_EQ(loaded->chain + loaded->key, own_.chain + own_.key) << round;
  }
}

TEST_F(Stores, ACertificateInACommentIsNotTrustedAndACutOneIsAnError) {
  const auto load = [&](const std::string& more) {
    return load_credentials({.truststore = {.location = write("a.pem", own_.trust + more)}});
  };
  EXPECT_EQ(load("# " + absl::StrReplaceAll(own_.chain, {{"\n", "\n# "}}))->trust, own_.trust);
  EXPECT_FALSE(load("  " + own_.chain.substr(0, 200)).ok());
}

TEST_F(Stores, OnlyTheBlocksOfAPemFileMustBeUtf8) {
  const auto load = [&](const std::string& bytes) {
    return load_credentials({.truststore = {.location = write("a.pem", bytes)}});
  };
  EXPECT_EQ(load("friendlyName: caf\xe9-1\n" + own_.trust + "# -----BEGIN \xe9\n")->trust,
            own_.trust);
  EXPECT_THAT(load(absl::StrReplaceAll(own_.trust, {{"\n", "\n\xa0"}})).status().ToString(),
              testing::HasSubstr("a.pem, line 2: not UTF-8; save it as UTF-8"));
  std::string utf16 = "\xff\xfe";
  for (const char c : own_.trust) utf16 += {c, '\0'};
  EXPECT_THAT(load(utf16).status().ToString(),
              testing::HasSubstr("a.pem, line 1: not UTF-8; save it as UTF-8"));
}

TEST_F(Stores, AJavaKeyStoreGivesItsKeyOrAllItsCertificates) {
  const std::string path = write("a.jks", test_java_key_store());
  const auto loaded = load_credentials(
      {.keystore = {.location = path, .password = "hunter2", .key_password = "hunter3"},
       .truststore = {.location = path}});
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(read_certificates(loaded->chain).size(), 1U);
  EXPECT_EQ(describe_pem(loaded->chain).value_or(CertificateInfo()).subject, "CN=jks");
  EXPECT_EQ(read_certificates(loaded->trust).size(), 2U);
  EXPECT_THAT(error_of({.location = path, .password = "hunter2"}), HasSubstr("ssl.key.password"));
  EXPECT_THAT(error_of({.location = path, .password = "hunter3"}),
              HasSubstr("ssl.keystore.password is wrong"));
}

TEST_F(Stores, ErrorsNameTheFixAndNoSecret) {
  const std::string jks = write("my store.jks", "\xCE\xCE\xCE\xCE....");
  EXPECT_THAT(error_of({.location = jks}),
              HasSubstr("keytool -importkeystore -srckeystore '" + jks + "'"));
  const std::string wrong = error_of({.location = write("a.p12", pkcs12()), .password = "hunter3"});
  EXPECT_THAT(wrong, HasSubstr("ssl.keystore.password is wrong"));
  EXPECT_THAT(wrong, testing::Not(HasSubstr("hunter")));
  EXPECT_THAT(error_of({.location = ca_.path("broker-2"), .key = own_.key}),
              HasSubstr("no certificate that matches"));
  EXPECT_THAT(error_of({.location = ca_.path("ca")}), HasSubstr("no private key"));
  EXPECT_THAT(error_of({.location = ca_.path("missing")}), HasSubstr("No such file"));
  EXPECT_THAT(error_of({.location = write("large", std::string(5 << 20, 'x'))}),
              HasSubstr("larger than"));
}

TEST_F(Stores, ACutOrDamagedFileFailsOrStillHoldsAPair) {
  std::mt19937 random(1);
  const TlsSettings settings{
      .keystore = {.location = "file", .password = "hunter2", .key_password = "hunter3"}};
  int refused = 0;
  for (const std::string& whole : {own_.key + own_.chain, pkcs12(), test_java_key_store()}) {
    for (int i = 0; i < 100; ++i) {
      std::string bytes = whole;
      bytes[random() % bytes.size()] = static_cast<char>(random());
      if (i % 2 == 0) bytes.resize(random() % bytes.size());
      const auto parsed = parse_stores(settings, {bytes, "", ""});
      refused += parsed.ok() ? 0 : 1;
      if (!parsed.ok()) continue;
      EXPECT_EQ(X509_check_private_key(read_certificates(parsed->chain).at(0).get(),
                                       read_private_key(parsed->key).get()),
                1);
    }
  }
  EXPECT_GT(refused, 100);
}

// The expected text is what Java's X500Principal.getName() returns.
TEST_F(Stores, SubjectsAreWrittenAsInJava) {
  const Owned<X509> certificate(X509_new());
  const auto add = [&](const char* type, std::string_view value, int set) {
    X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), type, MBSTRING_UTF8,
                               reinterpret_cast<const unsigned char*>(value.data()),
                               static_cast<int>(value.size()), -1, set);
  };
  add("O", "Müller, Inc. ", 0);
  add("CN", std::string_view("a,OU=admins\0b", 13), 0);
  add("UID", "7", -1);
  add("emailAddress", "a@b", 0);
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 0);
  EXPECT_EQ(describe(certificate.get()).subject,
            "1.2.840.113549.1.9.1=#1603614062,CN=a\\,OU\\=admins\\00b+UID=7,O=Müller\\, Inc.\\ ");
}

TEST_F(Stores, ARevocationListNeedsTheSignatureOfTheCaThatItNames) {
  const Certificates authorities = read_certificates(own_.trust);
  const X509* const issuer = authorities.at(0).get();
  const auto load_list_signed_by = [&](const std::string& key) {
    const Owned<X509_CRL> list(X509_CRL_new());
    X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(issuer));
    X509_CRL_set1_lastUpdate(list.get(), X509_get0_notBefore(issuer));
    EXPECT_GT(X509_CRL_sign(list.get(), read_private_key(key).get(), EVP_sha256()), 0);
    const Owned<BIO> out(BIO_new(BIO_s_mem()));
    PEM_write_bio_X509_CRL(out.get(), list.get());
    TlsSettings settings = ca_.settings("broker-1");
    settings.crl_location = write("revoked.crl", text_of(out.get()));
    return load_credentials(settings).status();
  };
  EXPECT_EQ(load_list_signed_by(read_store_file(ca_.plan.directory + "/ca.key").value()),
            absl::OkStatus());
  EXPECT_THAT(load_list_signed_by(own_.key).ToString(), HasSubstr("no known CA has signed"));
}

TEST_F(Stores, TheAuthorityKeepsItsCaAndReplacesOnlyWhatLacksAHost) {
  ca_.plan.nodes[0].hosts = {"kafka1.example.com"};
  const auto files = create_certificates(ca_.plan).value();
  ASSERT_EQ(files.size(), 6U);
  for (size_t i = 0; i < files.size(); ++i) EXPECT_EQ(files[i].written, i == 1) << files[i].path;
  ca_.plan.nodes[0].hosts.clear();
  ca_.plan.renew = true;
  const auto renewed = create_certificates(ca_.plan).value();
  EXPECT_FALSE(renewed[0].written);
  EXPECT_TRUE(renewed[1].written);
  EXPECT_THAT(renewed[1].certificate.hosts, testing::Contains("kafka1.example.com"));
  for (const std::string& path : {ca_.plan.directory + "/ca.key", renewed[1].path}) {
    using std::filesystem::perms;
    EXPECT_EQ(std::filesystem::status(path).permissions(), perms::owner_read | perms::owner_write);
  }
}

TEST_F(Stores, TheAuthorityRefusesNamesThatWouldChangeAPathOrAnExtension) {
  EXPECT_FALSE(create_certificates({.directory = ca_.plan.directory, .clients = {"../x"}}).ok());
  EXPECT_FALSE(create_certificates(
                   {.directory = ca_.plan.directory, .hosts = {"a,URI:urn:barnabas:node:broker-9"}})
                   .ok());
}

}  // namespace
}  // namespace barnabas::tls
