#include "real/program/child.h"

#include <cerrno>
#include <csignal>
#include <thread>

#include <gtest/gtest.h>
#include <sys/wait.h>

#include "real/wire/descriptor.h"
#include "real/wire/whole_file.h"

namespace holdfast::tools {
namespace {

constexpr int kCollected = ChildOptions::kCollect;

TEST(Child, SearchesThePathAndPassesArgumentsAsTheyAre) {
  const auto result =
      run_child({.words = {"printf", "%s|", "a b", "$HOME", ""}, .output = kCollected});
  EXPECT_EQ(result.value().output, "a b|$HOME||");
  EXPECT_EQ(result.value().exit_code, 0);
}

TEST(Child, AFailureToStartIsAnErrno) {
  EXPECT_EQ(run_child({.words = {"holdfast-no-such-program"}}).error(), ENOENT);
  EXPECT_EQ(run_child({.words = {"/dev/null"}}).error(), EACCES);
  EXPECT_EQ(run_child({.words = {"true"}, .output = -1}).error(), EBADF);
}

TEST(Child, TellsAnExitCodeFromASignal) {
  const ChildResult exited = run_child({.words = {"sh", "-c", "exit 137"}}).value();
  const ChildResult killed = run_child({.words = {"sh", "-c", "kill -KILL $$"}}).value();
  EXPECT_EQ(exited.exit_code, 137);
  EXPECT_EQ(exited.signal, 0);
  EXPECT_EQ(killed.exit_code, 137);
  EXPECT_EQ(killed.signal, SIGKILL);
}

TEST(Child, AllThreeStreamsMayBeLargerThanAPipe) {
  const std::string bytes(1 << 20, 'x');
  const auto result = run_child({.words = {"sh", "-c", "head -c 200000 /dev/zero >&2; cat"},
                                 .input = bytes,
                                 .output = kCollected,
                                 .errors = kCollected});
  EXPECT_TRUE(result.value().output == bytes);
  EXPECT_EQ(result.value().errors.size(), 200'000u);
}

TEST(Child, NeedNotReadItsInput) {
  EXPECT_EQ(run_child({.words = {"true"}, .input = std::string(1 << 20, 'x')}).value().exit_code,
            0);
}

TEST(Child, ErrorsCanJoinTheOutput) {
  const auto result = run_child({.words = {"sh", "-c", "echo a; echo b >&2; cat; echo c"},
                                 .output = kCollected,
                                 .errors = ChildOptions::kWithOutput});
  EXPECT_EQ(result.value().output, "a\nb\nc\n");
}

TEST(Child, GetsItsNameAndEnvironment) {
  const auto named =
      run_child({.words = {"other", "-c", "echo $0"}, .program = "sh", .output = kCollected});
  EXPECT_EQ(named.value().output, "other\n");
  const auto found = run_child(
      {.words = {"printenv", "PATH"}, .environment = {"PATH=/new"}, .output = kCollected});
  EXPECT_EQ(found.value().output, "/new\n");
}

TEST(Child, InheritsIgnoredSignalsButSigpipeUnlessTheyAreReset) {
  const auto pipe_before = std::signal(SIGPIPE, SIG_IGN);
  const auto hangup_before = std::signal(SIGHUP, SIG_IGN);
  EXPECT_EQ(run_child({.words = {"sh", "-c", "kill -PIPE $$"}}).value().signal, SIGPIPE);
  ChildOptions hangs_up{.words = {"sh", "-c", "kill -HUP $$"}};
  EXPECT_EQ(run_child(hangs_up).value().signal, 0);
  hangs_up.resets_signals = true;
  EXPECT_EQ(run_child(hangs_up).value().signal, SIGHUP);
  std::signal(SIGPIPE, pipe_before);
  std::signal(SIGHUP, hangup_before);
}

TEST(Child, RunsInItsOwnSessionOnGivenDescriptors) {
  real::Pipe in = real::make_pipe().value();
  real::Pipe out = real::make_pipe().value();
  const auto child = start_child({.words = {"cat"},
                                  .input = in.read_end.get(),
                                  .output = out.write_end.get(),
                                  .has_own_session = true});
  EXPECT_EQ(::getsid(child.value()), child.value());
  EXPECT_EQ(real::write_all(in.write_end.get(), "passed on"), 0);
  in.write_end.close();
  out.write_end.close();
  EXPECT_EQ(real::read_to_end(out.read_end.get(), 100).value(), "passed on");
  EXPECT_EQ(wait_for_child(child.value()).value(), 0);
  EXPECT_EQ(wait_for_child(child.value()).error(), ECHILD);
}

TEST(Child, CanDieWithItsParent) {
  pid_t child = 0;
  std::thread([&] {
    child = start_child({.words = {"sleep", "60"}, .dies_with_parent = true}).value();
  }).join();
  const int status = wait_for_child(child).value();
  EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

}  // namespace
}  // namespace holdfast::tools
