// A store of web sessions on Henge: the program of docs/guide/tutorial.md.
//
//   sessions begin USER             logs a user in, and prints the key of the session
//   sessions set KEY FIELD VALUE    changes a field
//   sessions show KEY               prints the fields, and keeps the session alive
//   sessions end KEY                logs out
//
// HENGE_ENDPOINTS names the nodes, as for the command henge.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "henge/client.h"

namespace {

// A session ends half an hour after its last request.
constexpr henge::Millis kLifetime = std::chrono::minutes(30);

struct Field {
  int64_t changed_ms = 0;
  std::string value;
  auto operator<=>(const Field&) const = default;
};
using Session = std::map<std::string, Field>;

int64_t NowMs() {
  return std::chrono::duration_cast<henge::Millis>(std::chrono::system_clock::now().time_since_epoch()).count();
}

// A line for each field: the time of its last change, its name and its value.
std::string Format(const Session& session) {
  std::ostringstream out;
  for (const auto& [name, field] : session) out << field.changed_ms << ' ' << name << ' ' << field.value << '\n';
  return out.str();
}

Session Parse(const std::string& text) {
  Session session;
  std::istringstream in(text);
  Field field;
  std::string name;
  while (in >> field.changed_ms >> name && in.get() == ' ' && std::getline(in, field.value)) session[name] = field;
  return session;
}

// One session out of concurrent versions: of each field, the last change counts.
Session Merge(const std::vector<std::string>& versions) {
  Session merged;
  for (const std::string& version : versions) {
    for (const auto& [name, field] : Parse(version)) merged[name] = std::max(merged[name], field);
  }
  return merged;
}

absl::StatusOr<std::string> Resolve(const std::vector<std::string>& versions) { return Format(Merge(versions)); }

int Fail(const absl::Status& status) {
  std::cerr << "sessions: " << status.ToString() << '\n';
  return 1;
}

int Ended() {
  std::cerr << "sessions: this session has ended\n";
  return 3;
}

int Begin(henge::Client& client, const std::string& user) {
  std::random_device random;
  std::ostringstream key;
  key << "session:" << std::hex;
  for (int i = 0; i < 4; ++i) key << random();
  const Session session = {{"user", {NowMs(), user}}};
  const henge::WriteResult written = client.Put(key.str(), Format(session), /*context=*/"", {.ttl = kLifetime});
  if (!written.ok()) return Fail(written.status);
  std::cout << key.str() << '\n';
  return 0;
}

int Set(henge::Client& client, const std::string& key, const std::string& name, const std::string& value) {
  const auto change = [&](const henge::ReadResult& now) {
    if (!now.found()) return henge::Change::Nothing();
    Session session = Merge(now.values);
    session[name] = {NowMs(), value};
    return henge::Change::Write(Format(session));
  };
  const henge::WriteResult written = client.Update(key, change, Resolve, {.ttl = kLifetime});
  if (!written.ok()) return Fail(written.status);
  return written.outcome == henge::Outcome::kApplied ? 0 : Ended();
}

int Show(henge::Client& client, const std::string& key) {
  const absl::StatusOr<henge::ReadResult> read = client.Get(key);
  if (!read.ok()) return Fail(read.status());
  if (!read->found()) return Ended();
  for (const auto& [name, field] : Merge(read->values)) std::cout << name << ": " << field.value << '\n';
  const henge::WriteResult touched = client.Touch(key, {.ttl = kLifetime});
  return touched.ok() ? 0 : Fail(touched.status);
}

int End(henge::Client& client, const std::string& key) {
  const henge::WriteResult gone = client.Delete(key);
  return gone.ok() ? 0 : Fail(gone.status);
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  const char* endpoints = std::getenv("HENGE_ENDPOINTS");
  auto client = henge::Client::Connect(endpoints != nullptr ? endpoints : "127.0.0.1:7400");
  if (!client.ok()) return Fail(client.status());
  if (words.size() == 2 && words[0] == "begin") return Begin(*client, words[1]);
  if (words.size() == 4 && words[0] == "set") return Set(*client, words[1], words[2], words[3]);
  if (words.size() == 2 && words[0] == "show") return Show(*client, words[1]);
  if (words.size() == 2 && words[0] == "end") return End(*client, words[1]);
  std::cerr << "usage: sessions begin USER | set KEY FIELD VALUE | show KEY | end KEY\n";
  return 2;
}
