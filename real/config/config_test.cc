#include "real/config/config.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::real {
namespace {

using ::testing::HasSubstr;

constexpr const char* kCluster = R"([cluster]
id = 4711
name = "demo"
)";
constexpr const char* kMember = R"([member]
id = 2
data_directory = "data"
)";
constexpr const char* kMembers = R"([[members]]
id = 2
address = "127.0.0.1:7002"
client_address = "127.0.0.1:7102"
[[members]]
id = 1
address = "127.0.0.1:7001"
client_address = "127.0.0.1:7101"
)";

std::string sound() {
  return std::string(kCluster) + kMember + kMembers;
}

std::string replaced(std::string text, const std::string& what, const std::string& with) {
  const std::size_t at = text.find(what);
  EXPECT_NE(at, std::string::npos) << what;
  return text.replace(at, what.size(), with);
}

TEST(Config, UnsetWindowAndResendMinFollowTheLinks) {
  Config config = parse_config(sound(), "m.toml").value();
  EXPECT_EQ(config.member_options().window_max, 32768u);
  EXPECT_EQ(config.member_options().resend_round_trips, 2u);
  config.node.window = 16;
  EXPECT_EQ(config.member_options().window_max, 0u);
  const auto set = parse_config(sound() + "[tunables]\nwindow = 250\n", "m.toml");
  EXPECT_EQ(set->member_options().window_max, 0u);
  EXPECT_EQ(set->member_options().resend_round_trips, 2u);
}

// Returns all errors, one per line.
std::string errors_of(const std::string& text) {
  const auto config = parse_config(text, "/etc/holdfast/m.toml");
  if (config) return "no error";
  std::string all;
  for (const ConfigError& error : config.error())
    all.append(error.to_text()).append("\n");
  return all;
}

TEST(Config, ARepeatedTableIsRefusedWithTheNextStep) {
  const std::string written =
      std::string(kCluster) + kMember + "[store]\non_damage = \"repair\"\n" + kMembers;
  EXPECT_EQ(errors_of(written), "no error");
  EXPECT_THAT(errors_of(written + "[store]\nreserve = \"5B\"\n"),
              testing::AllOf(HasSubstr(":17: is not valid TOML"), HasSubstr("the first table")));
}

TEST(Config, AMinimalFileIsSafe) {
  const auto config = parse_config(sound(), "m.toml");
  ASSERT_TRUE(config.has_value());
  EXPECT_TRUE(config->repairs_damage);
}

TEST(Config, AFileCannotAskForAnOlderFormatOrForNoComparison) {
  const auto with_format = [](const std::string& value) {
    return errors_of(replaced(sound(), "[member]\n", "[member]\nformat = " + value + "\n"));
  };
  EXPECT_EQ(with_format("4"), "no error");
  for (const char* const older : {"2", "3", "\"4\""})
    EXPECT_THAT(with_format(older), HasSubstr("member.format: a new log always has the newest"));
  EXPECT_EQ(errors_of(sound() + "[service]\ncompare = true\n"), "no error");
  EXPECT_THAT(errors_of(sound() + "[service]\ncompare = false\n"), HasSubstr("remove this key"));
}

TEST(Config, ASettingKeepsTheDigitsOfTheFile) {
  const auto config = parse_config(
      "\xEF\xBB\xBFsettings = {\"\xE2\x82\xAC\" = 19.99, b = 1.10, c = -1_000.1e-3, d = "
      "1_000}\r\n" +
          sound(),
      "m.toml");
  ASSERT_TRUE(config.has_value());
  const std::map<std::string, std::string> expected = {
      {"\xE2\x82\xAC", "19.99"}, {"b", "1.10"}, {"c", "-1000.1e-3"}, {"d", "1000"}};
  EXPECT_EQ(config->service_settings, expected);
  const auto last = parse_config(sound() + "[settings]\r\nfee = 0.1", "m.toml");
  ASSERT_TRUE(last.has_value());
  EXPECT_EQ(last->service_settings.at("fee"), "0.1");
}

TEST(Config, EachMachineHasALoopbackOfItsOwn) {
  const std::string page = "http_address = \"127.0.0.1:7201\"\n";
  const std::string both = replaced(sound(), "7102\"\n", "7102\"\n" + page) + page;
  EXPECT_NE(errors_of(both).find("127.0.0.1:7201 is used twice"), std::string::npos);
  EXPECT_EQ(errors_of(replaced(both, "127.0.0.1:7002", "10.0.0.2:7002")), "no error");
}

TEST(Config, ASoundFileIsRead) {
  const auto config = parse_config(sound() + R"([tunables]
window = 8
entry_bytes_max = "64KiB"
resend_min = "20ms"
[store]
write_buffer = "1MiB"
reserve = "3MiB"
)",
                                   "/etc/holdfast/m.toml");
  ASSERT_TRUE(config.has_value()) << errors_of(sound());
  EXPECT_EQ(config->cluster, 4711u);
  EXPECT_EQ(config->cluster_name, "demo");
  EXPECT_EQ(config->log, 1u);
  ASSERT_EQ(config->members.size(), 2u);
  EXPECT_EQ(config->members[0].id, NodeId{1}) << "members are sorted";
  EXPECT_EQ(config->member(NodeId{2}).client_address.text(), "127.0.0.1:7102");
  EXPECT_EQ(config->self->data_directory, "/etc/holdfast/data") << "relative to the file";
  EXPECT_EQ(config->node.self, NodeId{2});
  EXPECT_EQ(config->node.cluster, 4711u);
  EXPECT_EQ(config->node.membership.digest(), Membership({NodeId{1}, NodeId{2}}).digest());
  EXPECT_EQ(config->node.elections, Elections::kByElector);
  EXPECT_EQ(config->node.window, 8u);
  // A running member always remembers the idempotency keys of the last 65,536 log positions, which
  // is the maximum, so that no member forgets a key sooner than another.
  EXPECT_EQ(config->member_options().key_positions, 65'536u);
  EXPECT_EQ(config->member_options().window_max, 0u);
  EXPECT_EQ(config->member_options().resend_round_trips, 0u);
  EXPECT_EQ(config->node.entry_bytes_max, 64u << 10);
  EXPECT_EQ(config->node.resend_min, Duration::milliseconds(20));
  EXPECT_EQ(config->write_buffer_bytes, 1u << 20);
  EXPECT_EQ(config->disk_reserve_bytes, 3u << 20);
  EXPECT_EQ(config->client_options()->members[0].address.port, 7101);
}

TEST(Config, TunablesDefaultToThoseOfTheProtocolButForTheWindowAndCatchUp) {
  const auto config = parse_config(sound(), "m.toml");
  ASSERT_TRUE(config.has_value());
  EXPECT_EQ(config->node.window, 250u);
  EXPECT_EQ(config->node.fetch_bytes_max, 136u << 10);
  EXPECT_EQ(config->node.fetches_in_flight, 1u);
  EXPECT_EQ(config->node.fetched_apart_bytes, 4u << 20);
  EXPECT_EQ(config->node.fetch_positions_max, 512u);
  EXPECT_EQ(config->node.fetch_pause, Duration::milliseconds(8));
  EXPECT_EQ(config->member_queue_bytes_max(), std::size_t{250} << 20);
  EXPECT_EQ(config->node.write_deadline, NodeOptions{}.write_deadline);
}

TEST(Config, InitialisationIsManualUnlessAutomatic) {
  const auto automatic = [](const char* line) {
    const auto config =
        parse_config(replaced(sound(), "\"demo\"", std::string("\"demo\"\n") + line), "m.toml");
    EXPECT_TRUE(config.has_value());
    return config && config->node.auto_initialise == AutoInitialise::kOn;
  };
  EXPECT_FALSE(automatic(""));
  EXPECT_FALSE(automatic("initialise = \"manual\""));
  EXPECT_TRUE(automatic("initialise = \"auto\""));
}

TEST(Config, AClientsFileHasNoMember) {
  const auto config = parse_config(std::string(kCluster) + kMembers, "c.toml");
  ASSERT_TRUE(config.has_value());
  EXPECT_FALSE(config->self.has_value());
}

TEST(Config, ErrorsNameFileLineKeyAndWhatToDo) {
  EXPECT_EQ(errors_of(replaced(sound(), "id = 4711", "id = 0")),
            "/etc/holdfast/m.toml:2: cluster.id: must be a whole number from 1 to "
            "9223372036854775807, not 0\n");
  EXPECT_EQ(
      errors_of(replaced(sound(), "name =", "nmae =")),
      "/etc/holdfast/m.toml:1: cluster.name: is missing; it must be a string of at most 64 bytes\n"
      "/etc/holdfast/m.toml:3: cluster.nmae: unknown key; expected one of id, name, "
      "log, initialise, preference, seeds, earlier_ids, on_trial\n");
}

TEST(Config, FilesThatCannotBeReadAreNamed) {
  const auto error_of = [](const std::string& file) {
    const auto config = load_config(file);
    return config ? std::string() : config.error().front().to_text();
  };
  EXPECT_EQ(error_of("/nowhere/m.toml"),
            "/nowhere/m.toml: cannot be read: No such file or directory");
  EXPECT_EQ(error_of("/"), "/: cannot be read: Is a directory");
  // An empty file can be read, and fails only for its missing tables.
  EXPECT_EQ(error_of("/dev/null"),
            "/dev/null:1: cluster: is missing; it must be a table: [cluster]");
}

struct Mistake {
  const char* what;
  const char* with;
  const char* said;
};

class ConfigMistakes : public ::testing::TestWithParam<Mistake> {};

TEST_P(ConfigMistakes, AreNamed) {
  const auto& [what, with, said] = GetParam();
  EXPECT_THAT(errors_of(replaced(sound(), what, with)), HasSubstr(said));
}

INSTANTIATE_TEST_SUITE_P(
    All,
    ConfigMistakes,
    ::testing::Values(
        Mistake{"id = 4711", "id = \"4711\"", "m.toml:2: cluster.id: must be a whole number"},
        Mistake{"id = 4711", "id = 4711 4712", "m.toml:2: is not valid TOML"},
        Mistake{"id = 4711", "", "cluster.id: is missing"},
        Mistake{"[cluster]", "[claster]", "claster: unknown key"},
        Mistake{"[cluster]", "[claster]", "cluster: is missing; it must be a table: [cluster]"},
        Mistake{"\"demo\"", "\"demo\"\ninitialise = \"maybe\"", "m.toml:4: cluster.initialise"},
        Mistake{"\"demo\"", "3", "m.toml:3: cluster.name: must be a string"},
        Mistake{
            "[member]\nid = 2", "[member]\nid = 3", "member.id: no [[members]] table has the id 3"},
        Mistake{"[member]\nid = 2",
                "[member]\nid = 256",
                "m.toml:5: member.id: must be a whole number"},
        Mistake{"\"data\"", "\"\"", "member.data_directory: must be the path of a directory"},
        Mistake{"\"data\"", "[]", "member.data_directory: must be a string"},
        Mistake{"data_directory", "datadir", "m.toml:6: member.datadir: unknown key"},
        Mistake{"id = 1", "id = 2", "m.toml:12: members[2].id: is used by two members: 2"},
        Mistake{"127.0.0.1:7001",
                "127.0.0.1",
                "members[2].address: \"127.0.0.1\" is not a valid address"},
        Mistake{"127.0.0.1:7001", "127.0.0.1:0", "members[2].address: must have a port"},
        Mistake{"127.0.0.1:7001", "127.0.0.1:7102", "127.0.0.1:7102 is used twice"},
        Mistake{"client_address", "clientaddress", "members[1].client_address: is missing"},
        Mistake{
            "\"demo\"", "\"demo\"\npreference = [1, 3]", "m.toml:4: cluster.preference: member 3"},
        Mistake{
            "\"demo\"", "\"demo\"\npreference = [1, 1]", "cluster.preference: member 1 is named"},
        Mistake{
            "\"demo\"", "\"demo\"\npreference = [\"1\"]", "m.toml:4: cluster.preference: must be"},
        Mistake{
            "\"demo\"", "\"demo\"\npreference = 1", "m.toml:4: cluster.preference: must be a list"},
        Mistake{
            "\"demo\"", "\"demo\"\npreference = [2.0]", "m.toml:4: cluster.preference: must be"},
        Mistake{
            "\"demo\"", "\"demo\"\npreference = [1e30]", "m.toml:4: cluster.preference: must be"},
        Mistake{
            "\"demo\"", "\"demo\"\npreference = [true]", "m.toml:4: cluster.preference: must be"},
        Mistake{"[cluster]",
                "[tunables]\nelection_timeout = \"200ms\"\n[cluster]",
                "m.toml:2: tunables.election_timeout: must be at least 3 heartbeat_interval"},
        Mistake{"[cluster]", "[store]\nwrite_buffer = \"1B\"\n[cluster]", "store.write_buffer"},
        Mistake{"[cluster]", "[store]\non_damage = \"fix\"\n[cluster]", "store.on_damage"},
        Mistake{"[cluster]", "[store]\nreserve = 5\n[cluster]", "store.reserve"},
        Mistake{"[cluster]", "[tunables]\nwindow = 4097\n[cluster]", "m.toml:2: tunables.window"},
        Mistake{"[cluster]", "[tunables]\nwindw = 1\n[cluster]", "tunables.windw: unknown key"},
        Mistake{"[cluster]", "[tunables]\nbackoff = 100\n[cluster]", "must be a time like"},
        Mistake{"[cluster]", "[tunables]\nbackoff = \"2h\"\n[cluster]", "at most 1h"},
        Mistake{"[cluster]",
                "[tunables]\nentry_bytes_max = \"1GiB\"\n[cluster]",
                "tunables.entry_bytes_max: must be at most"},
        Mistake{"[cluster]",
                "[tunables]\nresend_max = \"1ms\"\n[cluster]",
                "m.toml:2: tunables.resend_max: must not be below resend_min"},
        Mistake{"[cluster]",
                "[tunables]\nbackoff = \"0s\"\n[cluster]",
                "m.toml:2: tunables.backoff: must be positive"},
        Mistake{"[cluster]",
                "[tls]\nkey = \"k\"\nauthority = \"a\"\n[cluster]",
                "m.toml:1: tls.certificate: is missing"},
        Mistake{"[cluster]",
                "[tls]\ncertificate = 1\nkey = \"k\"\nauthority = \"a\"\n[cluster]",
                "m.toml:2: tls.certificate: must be a string: the path of a PEM file"},
        Mistake{"[cluster]",
                "[tls]\ncertificate = \"c\"\nkey = \"\"\nauthority = \"a\"\n[cluster]",
                "m.toml:3: tls.key: must be a string"},
        Mistake{"[cluster]",
                "[tls]\ncertificate = \"c\"\nkey = \"k\"\nauthority = \"a\"\ncas = 1\n[cluster]",
                "m.toml:5: tls.cas: unknown key"},
        Mistake{"[cluster]",
                "[log]\nformat = \"xml\"\n[cluster]",
                "m.toml:2: log.format: must be \"text\" or \"json\""},
        Mistake{"[cluster]",
                "[log]\nlevel = \"debug\"\n[cluster]",
                "m.toml:2: log.level: must be \"info\", \"warning\" or \"error\""}));

TEST(Config, FilesOfTlsAreFromTheFolderOfTheFile) {
  const auto config = parse_config(
      sound() + "\n[tls]\ncertificate = \"c.pem\"\nkey = \"/k.pem\"\nauthority = \"../a.pem\"\n",
      "/etc/holdfast/m.toml");
  ASSERT_TRUE(config.has_value());
  ASSERT_TRUE(config->tls.has_value());
  EXPECT_EQ(config->tls->pems.certificate.path(), "/etc/holdfast/c.pem");
  EXPECT_EQ(config->tls->pems.key.path(), "/k.pem");
  EXPECT_EQ(config->tls->pems.authority.path(), "/etc/a.pem");
  EXPECT_EQ(config->tls->pems.client_authority.path(), "/etc/a.pem");
  const auto client = config->client_options();
  ASSERT_FALSE(client.has_value());
  EXPECT_THAT(client.error(), HasSubstr("/etc/a.pem: cannot be read"));
}

TEST(Config, EverythingWrongIsSaidAtOnceByLine) {
  std::string text = replaced(sound(), "id = 4711", "id = 0");
  text = replaced(text, "127.0.0.1:7101", "nowhere");
  const auto config = parse_config(text, "m.toml");
  ASSERT_FALSE(config.has_value());
  ASSERT_EQ(config.error().size(), 2u);
  EXPECT_LT(config.error()[0].line, config.error()[1].line);
}

TEST(Config, AMistakeInItsOwnAddressIsNamedAlone) {
  const auto config = parse_config(replaced(sound(), "127.0.0.1:7002", "nowhere"), "m.toml");
  ASSERT_FALSE(config.has_value());
  ASSERT_EQ(config.error().size(), 1u);
  EXPECT_THAT(config.error()[0].to_text(), HasSubstr("members[1].address"));
}

TEST(Config, MembersMustBeThere) {
  EXPECT_THAT(errors_of(std::string(kCluster) + kMember), HasSubstr("members: is missing"));
  EXPECT_THAT(errors_of(std::string("members = []\n") + kCluster),
              HasSubstr("m.toml:1: members: must list 1 to 255 members, not 0"));
  EXPECT_THAT(errors_of(std::string("members = [3]\n") + kCluster),
              HasSubstr("members[1]: must be a table"));
}

TEST(Config, AFileThatCannotBeReadIsNamed) {
  const auto config = load_config("/no/such/file.toml");
  ASSERT_FALSE(config.has_value());
  EXPECT_EQ(config.error()[0].to_text(),
            "/no/such/file.toml: cannot be read: No such file or directory");
}

TEST(Config, AClientsFrameHoldsTheLargestEntry) {
  const auto config = parse_config(sound(), "m.toml");
  ASSERT_TRUE(config.has_value());
  const NodeOptions& node = config->node;
  EXPECT_GT(config->client_frame_bytes_max(), node.entry_bytes_max);
}

TEST(Config, a_machine_that_may_join_has_addresses_and_no_id) {
  const std::string text = replaced(sound(),
                                    "id = 2\ndata_directory",
                                    "address = \"127.0.0.1:7009\"\n"
                                    "client_address = \"127.0.0.1:7109\"\ndata_directory");
  auto config = parse_config(text, "m.toml");
  ASSERT_TRUE(config) << errors_of(text);
  EXPECT_EQ(config->self->id, NodeId{});
  EXPECT_EQ(config->self->reached.client_address.text(), "127.0.0.1:7109");
  EXPECT_TRUE(config->node.newcomer);
  EXPECT_THAT(config->node.contacts, ::testing::ElementsAre("127.0.0.1:7001", "127.0.0.1:7002"));
  // A machine that joined later (a newcomer) does not count as an initial member, even if it gets
  // the id of one that has left.
  config->give_id({2});
  EXPECT_TRUE(config->node.newcomer);
  EXPECT_EQ(config->node.self, NodeId{2});

  EXPECT_THAT(errors_of(replaced(sound(), "id = 2\ndata", "id = 2\naddress = \"a:1\"\ndata")),
              HasSubstr("member.address: belongs to machines without member.id"));
  EXPECT_THAT(errors_of(replaced(sound(), "id = 2\ndata", "data")),
              HasSubstr("member.id: is missing"));
}

TEST(Config, ARemovedKeyIsRefusedWithTheNextStep) {
  EXPECT_THAT(errors_of(replaced(sound(), "\"demo\"", "\"demo\"\nfounders = [3, 1]")),
              testing::AllOf(HasSubstr(":4: cluster.founders: "), HasSubstr("remove this key")));
  EXPECT_THAT(errors_of(sound() + "[tunables]\nkey_positions = 65536\n"),
              testing::AllOf(HasSubstr("tunables.key_positions: "), HasSubstr("remove this key")));
}

TEST(Config, TheSettingsForFetchesLeaveCatchUpBytesAlone) {
  const auto config = parse_config(sound() + "[tunables]\nfetch_pause = \"2ms\"\n", "m.toml");
  ASSERT_TRUE(config.has_value());
  EXPECT_EQ(config->node.catch_up_bytes, 4u << 20);
}

TEST(ConfigHeritage, TakesEarlierIdsOrATrial) {
  const auto with = [](const std::string& keys) {
    return parse_config(std::string(kCluster) + keys + "\n" + kMember + kMembers, "demo.toml");
  };
  EXPECT_EQ(with("earlier_ids = [5, 6]").value().heritage, (Heritage{.earlier_ids = {5, 6}}));
  EXPECT_EQ(with("on_trial = true").value().heritage, Heritage{.is_on_trial = true});
  for (const char* const wrong : {"earlier_ids = 5",
                                  "earlier_ids = [0]",
                                  "earlier_ids = ['5']",
                                  "earlier_ids = [4711]",
                                  "earlier_ids = [1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17]",
                                  "on_trial = 1",
                                  "on_trial = true\nearlier_ids = [5]"})
    EXPECT_FALSE(with(wrong).has_value()) << wrong;
}

}  // namespace
}  // namespace holdfast::real
