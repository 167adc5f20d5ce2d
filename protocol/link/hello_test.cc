#include "protocol/link/hello.h"

#include <set>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::protocol_link {
namespace {

Hello member_hello() {
  return {.cluster = 0x1122334455667788, .log = 3, .config = 9, .sender = {2}, .receiver = {1}};
}

Hello own_hello() {
  Hello own = member_hello();
  own.sender = {1};
  own.receiver = {};
  return own;
}

TEST(Hello, IsReadAsItIsWritten) {
  const Hello hello = member_hello();
  EXPECT_EQ(decode_hello(encode(hello)), hello);
  EXPECT_LE(encode(hello).size(), kHelloBytesMax);
}

TEST(Hello, EveryChangedByteIsNoticed) {
  const std::string whole = encode(member_hello());
  for (std::size_t i = 0; i < whole.size(); ++i) {
    std::string changed = whole;
    changed[i] = static_cast<char>(changed[i] ^ 0x10);
    EXPECT_EQ(decode_hello(changed), std::nullopt) << "byte " << i;
    EXPECT_EQ(decode_hello(whole.substr(0, i)), std::nullopt) << "length " << i;
  }
}

TEST(Hello, EveryDifferenceHasItsVerdict) {
  const Hello own = own_hello();
  EXPECT_EQ(judge(member_hello(), own), Verdict::kWelcome);
  const auto verdict_with = [&](auto change) {
    Hello hello = member_hello();
    change(hello);
    return judge(hello, own);
  };
  EXPECT_EQ(verdict_with([](Hello& h) { h.version_min = h.version_max = kWireVersion + 1; }),
            Verdict::kVersion);
  EXPECT_EQ(verdict_with([](Hello& h) { h.version_max = 9; }), Verdict::kWelcome);
  EXPECT_EQ(verdict_with([](Hello& h) { h.party = Party::kClient; }), Verdict::kParty);
  EXPECT_EQ(verdict_with([](Hello& h) { ++h.cluster; }), Verdict::kCluster);
  EXPECT_EQ(verdict_with([](Hello& h) { ++h.log; }), Verdict::kLog);
  EXPECT_EQ(verdict_with([](Hello& h) { ++h.config; }), Verdict::kMemberList);
  EXPECT_EQ(verdict_with([](Hello& h) { h.receiver = {3}; }), Verdict::kWrongReceiver);
}

TEST(Hello, MachinesWithAndWithoutAServiceRefuseEachOther) {
  for (const Party party : {Party::kMember, Party::kNonVoter}) {
    const auto verdict = [&](Program caller, Program called) {
      Hello hello = member_hello();
      hello.party = party;
      hello.program = caller;
      Hello own = own_hello();
      own.program = called;
      return judge(decode_hello(encode(hello)).value(), own);
    };
    EXPECT_EQ(verdict(Program::kPlain, Program::kService), Verdict::kProgram);
    EXPECT_EQ(verdict(Program::kService, Program::kPlain), Verdict::kProgram);
    EXPECT_EQ(verdict(Program::kService, Program::kService), Verdict::kWelcome);
    EXPECT_EQ(verdict(Program::kUnstated, Program::kService), Verdict::kWelcome);
  }
}

TEST(Welcome, IsReadAsItIsWritten) {
  std::set<std::string_view> texts;
  for (int i = 0; i <= static_cast<int>(Verdict::kProgram); ++i) {
    const Welcome welcome{static_cast<Verdict>(i), 0x12345678, 0x9abc};
    EXPECT_EQ(decode_welcome(encode(welcome)), welcome);
    EXPECT_TRUE(texts.insert(verdict_text(welcome.verdict)).second) << "two verdicts read alike";
  }
}

TEST(Welcome, MayAskForAProof) {
  const Welcome welcome{Verdict::kWelcome, 7, kWireVersion, 0x123456789abcdef0};
  EXPECT_EQ(decode_welcome(encode(welcome)), welcome);
  EXPECT_LE(encode(welcome).size(), kHelloBytesMax);
  EXPECT_EQ(decode_proof(encode_proof(welcome.challenge)), welcome.challenge);
  EXPECT_EQ(decode_proof(encode_proof(7) + "more"), std::nullopt);
  EXPECT_EQ(decode_proof(encode(welcome)), std::nullopt);
  EXPECT_EQ(decode_proof(""), std::nullopt);
}

TEST(Welcome, MayHaveMoreThanThisVersionKnows) {
  const Welcome welcome{Verdict::kWelcome, 7};
  EXPECT_EQ(decode_welcome(encode(welcome) + "more"), welcome);
  const Welcome refusal{static_cast<Verdict>(200)};
  EXPECT_EQ(decode_welcome(encode(refusal)), refusal);
  EXPECT_NE(verdict_text(refusal.verdict).find("this release does not know"),
            std::string_view::npos);
}

TEST(Hello, TheLatestVersionThatBothSpeakIsSpoken) {
  const auto common = [](std::uint16_t min, std::uint16_t max) {
    return common_version({.version_min = 2, .version_max = 4},
                          {.version_min = min, .version_max = max});
  };
  EXPECT_EQ(common(1, 3), 3);
  EXPECT_EQ(common(1, 2), 2);
  EXPECT_EQ(common(3, 9), 4);
  EXPECT_EQ(common(4, 4), 4);
  EXPECT_EQ(common(1, 1), std::nullopt);
  EXPECT_EQ(common(5, 9), std::nullopt);
}

TEST(Welcome, MustBeOfAVersionThatIsSpoken) {
  const Hello own;
  const auto refusal = [&](std::uint16_t version) {
    return refusal_in({Verdict::kWelcome, 7, version}, own);
  };
  EXPECT_EQ(refusal(kWireVersionMin), "");
  EXPECT_EQ(refusal(kWireVersion), "");
  EXPECT_THAT(refusal(kWireVersionMin - 1), testing::HasSubstr("stop all machines"));
  EXPECT_THAT(refusal(kWireVersion + 1), testing::HasSubstr("upgrade the older side"));
  EXPECT_EQ(refusal_in({Verdict::kLog, 7, 2}, own), verdict_text(Verdict::kLog));
}

TEST(Welcome, TellsAClientWhatToDoAboutTheVersion) {
  const Hello own{
      .party = Party::kClient, .version_min = kClientVersionMin, .version_max = kClientVersion};
  EXPECT_EQ(refusal_in({Verdict::kWelcome, 7, kClientVersionMin}, own), "");
  EXPECT_THAT(refusal_in({Verdict::kVersion, 7, kClientVersionMin - 1}, own),
              testing::HasSubstr("before 0.4.0; upgrade the cluster"));
  EXPECT_EQ(refusal_in({Verdict::kVersion, 7, kClientVersion + 2}, own),
            verdict_text(Verdict::kVersion));
  // The members' port of release 0.4.0 compares the versions first.
  EXPECT_EQ(refusal_in({Verdict::kVersion, 7, kWireVersionMin, 0, 99}, own),
            verdict_text(Verdict::kParty));
}

TEST(Welcome, AnythingElseIsNone) {
  const std::string whole = encode(Welcome{Verdict::kFull, 1});
  EXPECT_EQ(decode_welcome(""), std::nullopt);
  EXPECT_EQ(decode_welcome(whole.substr(0, whole.size() - 1)), std::nullopt);
  EXPECT_EQ(decode_welcome(whole + std::string(kHelloBytesMax, 'x')), std::nullopt);
  EXPECT_EQ(decode_welcome(encode(member_hello())), std::nullopt);
}

}  // namespace
}  // namespace holdfast::protocol_link
