// The program that README.md shows.  It appends one entry to the cluster of `./dev cluster`.

#include <iostream>

#include <holdfast/client.h>

int main() {
  const auto client = holdfast::Client::open("build/cluster/client.toml");
  if (!client) {
    std::cerr << client.error() << '\n';
    return 1;
  }
  const auto position = (*client)->append("hello", holdfast::Duration::seconds(30));
  if (!position) {
    std::cerr << position.error().text << '\n';
    return 1;
  }
  std::cout << "a majority has synced the entry at position " << position->value << '\n';
}
