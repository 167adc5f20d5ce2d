#include "real/client/cluster_config.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "real/client/client.h"
#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

constexpr const char* kSound = R"([cluster]
id = 4711
name = "demo"
[[members]]
id = 2
address = "127.0.0.1:7002"
client_address = "127.0.0.1:7102"
[[members]]
id = 1
address = "127.0.0.1:7001"
client_address = "127.0.0.1:7101"
)";

class ClientConfig : public ::testing::Test {
 protected:
  std::string write(const std::string& text, const std::string& name = "client.toml") const {
    const std::string file = folder() + "/" + name;
    write_bytes(file, text);
    return file;
  }

  std::string folder() const { return folder_.path(); }

 private:
  TestFolder folder_{"client-config"};
};

TEST_F(ClientConfig, AClientKnowsItsClusterFromTheFile) {
  const auto client = Client::open(write(kSound));
  ASSERT_TRUE(client.has_value()) << client.error();
  const ClientOptions& options = (*client)->options();
  EXPECT_EQ(options.cluster, 4711u);
  EXPECT_EQ(options.log, 1u);
  ASSERT_EQ(options.members.size(), 2u);
  EXPECT_EQ(options.members[0].id, NodeId{1});
  EXPECT_EQ(options.members[0].address.text(), "127.0.0.1:7101");
  EXPECT_EQ(options.tls, nullptr);
}

TEST_F(ClientConfig, TheFileOfAMemberWillDo) {
  // A client does not check the tables that only members read.
  const auto options = load_client_options(
      write(std::string(kSound) +
            "[member]\nid = 1\ndata_directory = \"data\"\n[tunables]\nof_a_later_release = 1\n"));
  EXPECT_TRUE(options.has_value()) << options.error();
}

TEST_F(ClientConfig, AFolderStandsForTheFileOfItsCluster) {
  EXPECT_THAT(Client::open(folder()).error(), ::testing::EndsWith(" has no configuration"));
  const std::string of_member =
      write(std::string(kSound) + "[member]\nid = 1\ndata_directory = \"data\"\n", "a.toml");
  EXPECT_EQ(client_configuration_at(folder()).value(), of_member);
  const std::string of_client = write(kSound);
  EXPECT_EQ(client_configuration_at(folder()).value(), of_client);
  EXPECT_EQ(Client::open(folder()).value()->options().cluster, 4711u);

  std::string of_other_cluster = kSound;
  of_other_cluster.replace(of_other_cluster.find("4711"), 4, "4712");
  for (const std::string& rival : {of_other_cluster, std::string("[cluster")}) {
    write(rival, "rival.toml");
    EXPECT_THAT(Client::open(folder()).error(),
                ::testing::EndsWith(folder() + " has several: a.toml client.toml rival.toml"));
  }
}

TEST_F(ClientConfig, EverythingWrongIsSaidAtOnceByLine) {
  const std::string file = write(
      "[cluster]\nid = \"4711\"\nname = \"demo\"\nnmae = 1\n[[members]]\nid = 1\n"
      "address = \"127.0.0.1:7001\"\nclient_address = \"nowhere\"\n");
  const auto client = Client::open(file);
  ASSERT_FALSE(client.has_value());
  EXPECT_THAT(client.error(),
              ::testing::StartsWith(file + ":2: cluster.id: must be a whole number from 1 to " +
                                    "9223372036854775807\n" + file +
                                    ":4: cluster.nmae: unknown key; expected one of id, " +
                                    "name, log, initialise, preference, seeds, earlier_ids, " +
                                    "on_trial\n" + file + ":8: members[1].client_address: "));
}

TEST_F(ClientConfig, FilesHaveLimits) {
  EXPECT_THAT(Client::open("/dev/zero").error(), ::testing::HasSubstr("the limit of 1 MiB"));
  std::string key = "a";
  for (int i = 0; i < 300'000; ++i)
    key += ".a";
  // The loader must reject `key` for having over 1000 dots, but it does not count dots in strings
  // and comments.  Each tricky first line must not make it take the second line for a string or
  // comment.
  for (const char* first :
       {"", "# \"", R"(x = "\"")", R"(x = '\')", R"(x = """a"""")", "x = '''\"''''", "x = \"\""}) {
    for (const std::string& second : {key + " = 1", "[" + key + "]", "y = {" + key + " = 1}"}) {
      const std::string file = write(first + ("\n" + second));
      EXPECT_THAT(Client::open(file).error(),
                  ::testing::StartsWith(file + ":2: has more than 1000 dots"))
          << first;
    }
  }
  key.resize(9000);
  const std::string roles = "[roles]\nread = [\"" + key + "\", '''\n" + key + "''']  # " + key;
  EXPECT_TRUE(Client::open(write(std::string(kSound) + roles)).has_value());
}

TEST_F(ClientConfig, FilesThatCannotBeReadAreNamed) {
  EXPECT_EQ(Client::open("/nowhere/c.toml").error(),
            "/nowhere/c.toml: cannot be read: No such file or directory");
  for (const char* text : {"[cluster", "id = \xC3\xBC", "\xC3\xBC"}) {
    const std::string file = write(text);
    EXPECT_THAT(Client::open(file).error(),
                ::testing::StartsWith(file + ":1: is not valid TOML: "));
  }
  const std::string tls =
      "[tls]\ncertificate = \"c.pem\"\nkey = \"k.pem\"\nauthority = \"a.pem\"\n";
  EXPECT_THAT(Client::open(write(std::string(kSound) + tls)).error(),
              ::testing::HasSubstr("/a.pem: cannot be read"));
}

}  // namespace
}  // namespace holdfast::real
