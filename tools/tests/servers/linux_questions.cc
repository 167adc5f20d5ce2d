// Without arguments, this prints the kernel's answers.  With a file of such answers, it prints
// those that differ, and then exits with 1.  It works in a new folder, and on loopback.

#include <csignal>
#include <fstream>
#include <iostream>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>

#include "tools/tests/servers/questions.h"

namespace holdfast::questions {
namespace {

std::vector<std::string> answers;

}  // namespace

void note(const char* question, long answer) {
  const std::string text = answer == -1 ? ::strerrorname_np(errno) : std::to_string(answer);
  answers.push_back(text + " = " + question);
}

int file_with(const char* name, const char* text) {
  const int file = ::open(name, O_RDWR | O_CREAT | O_TRUNC, 0644);
  return ::write(file, text, std::strlen(text)) < 0 ? -1 : file;
}

}  // namespace holdfast::questions

int main(int argc, char** argv) {
  namespace questions = holdfast::questions;
  if (argc == 3) return questions::act_as_child(argv[1], std::stoi(argv[2]));
  std::vector<std::string> expected;
  if (argc == 2) {
    std::ifstream file(argv[1]);
    for (std::string line; std::getline(file, line);)
      expected.push_back(line);
  }
  std::signal(SIGPIPE, SIG_IGN);
  ::umask(022);
  std::string folder = "questions-XXXXXX";
  if (::chdir(::mkdtemp(folder.data())) != 0 || ::mkdir("q", 0755) != 0 || ::chdir("q") != 0)
    return 2;
  for (const auto ask : {questions::ask_about_files,
                         questions::ask_about_runtimes,
                         questions::ask_about_sockets,
                         questions::ask_about_local_channels,
                         questions::ask_about_processes,
                         questions::ask_about_forks}) {
    ask();
    ::close_range(3, 1000, 0);
  }
  expected.resize(questions::answers.size());
  for (std::size_t i = 0; i < expected.size(); ++i) {
    if (questions::answers[i] == expected[i]) continue;
    if (argc == 2)
      std::cout << "Linux says " << expected[i].substr(0, expected[i].find(' ')) << ", not ";
    std::cout << questions::answers[i] << '\n';
  }
  return argc == 2 && questions::answers != expected ? 1 : 0;
}
