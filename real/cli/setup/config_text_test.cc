#include "real/cli/setup/config_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "real/config/changed_keys.h"
#include "real/wire/test_folder.h"

namespace holdfast::tools {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class ConfigTextTest : public ::testing::Test {
 protected:
  // Its lines look like a table's header and like a key of [tls].
  static std::string block(const std::string& body) {
    return "-----BEGIN X-----\n[" + body + "]\nauthority=\n-----END X-----\n";
  }

  ConfigTextTest() {
    for (const char* const name : {"own", "secret", "signer"})
      real::write_bytes(folder_.path(name), "\xff''' before\r\n  " + block(name));
  }

  real::Config parsed(const std::string& text) const {
    return real::parse_config(text, folder_.path("c.toml")).value();
  }

  real::TestFolder folder_{"config-text"};
  const real::Config beside_ = parsed(
      "[cluster]\nid = 1\nname = \"c\"\n# It's a note.\n[tls]\ncertificate = \"own\"\n"
      "key = \"secret\"\nauthority = \"signer\"\n"
      "[[members]]\nid = 1\naddress = \"a:1\"\nclient_address = \"a:2\"\n");
};

TEST_F(ConfigTextTest, PemFilesGoInsideAndMakeTheFileSecret) {
  EXPECT_FALSE(ConfigText(beside_).as_file("c.toml").value().is_secret);
  const File file = with_pem_inside(beside_, "c.toml").value();
  EXPECT_TRUE(file.is_secret);
  EXPECT_THAT(file.text, HasSubstr("# It's a note."));
  EXPECT_THAT(file.text, Not(HasSubstr("client_authority")));
  const real::Config inside = parsed(file.text);
  EXPECT_EQ(inside.tls->pems.key.read().value(), block("secret"));
  EXPECT_EQ(with_pem_inside(inside, "c.toml").value().text, file.text);
  EXPECT_EQ(real::hashes_by_key(file.text), real::hashes_by_key(beside_.text));
  const std::string shown = real::without_pem_texts(file.text + "# -----BEGIN secret\n");
  EXPECT_THAT(parsed(shown).text, Not(HasSubstr("secret")));

  real::write_bytes(folder_.path("secret"), "no key");
  EXPECT_THAT(with_pem_inside(beside_, "c.toml").error().text, HasSubstr("holds no PEM text"));
}

TEST_F(ConfigTextTest, AValueOfSeveralLinesIsReadAndReplacedWhole) {
  const real::Config inside = parsed(with_pem_inside(beside_, "c.toml").value().text);
  ConfigText text(inside);
  EXPECT_EQ(text.get("tls", "certificate"), block("own"));
  EXPECT_EQ(text.get("tls", "mode"), std::nullopt);
  text.set_pem("authority", block("old") + block("new"));
  EXPECT_EQ(text.get("tls", "authority"), block("old") + block("new"));
  EXPECT_EQ(text.get("tls", "key"), block("secret"));
  text.set("tls", "certificate", toml_text("own"));
  text.set("tls", "key", toml_text("secret"));
  text.set("tls", "authority", toml_text("signer"));
  EXPECT_EQ(text.as_file("c.toml").value().text, beside_.text);
}

}  // namespace
}  // namespace holdfast::tools
