#include "node/frontend/resp/sentinel_watch.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "platform/net/host_port.h"
#include "redis/glob.h"

namespace henge {
namespace {

constexpr char kSwitchMasterChannel[] = "+switch-master";
constexpr char kReplicaUpChannel[] = "+slave";
constexpr char kReplicaDownChannel[] = "+sdown";

constexpr Duration kSentinelPollInterval = std::chrono::milliseconds(500);
// The port opens before the node has reached the others. For so long, a question waits for that rather than getting no
// master, which some clients take for a wrong name of the service.
constexpr Duration kSentinelStartupTime = std::chrono::seconds(3);
constexpr Duration kSentinelStartupPause = std::chrono::milliseconds(20);
// Clients choose the names.
constexpr size_t kSentinelNamesMax = 64;
constexpr size_t kSentinelNameBytesMax = 256;
// The time that a client has to connect to a replica and to check its role. One that is later asks a sentinel again.
constexpr Duration kSentinelReaderLife = std::chrono::seconds(5);
constexpr size_t kSentinelReadersMax = 4096;

// Clients split an event into words, some of them at any space of Unicode. A name of several words could put a false
// address in the place of the master's.
bool IsFitForEvents(const std::string& name) {
  return !name.empty() && name.size() <= kSentinelNameBytesMax &&
         std::ranges::all_of(name, [](unsigned char c) { return absl::ascii_isgraph(c); });
}

std::string SpacedAddress(const std::string& address) {
  const HostPort parts = SplitHostPort(address);
  return absl::StrCat(parts.host, " ", parts.port);
}

}  // namespace

bool HearsSentinelEvents(ChannelKind kind, const std::string& name) {
  constexpr std::array kChannels = {kSwitchMasterChannel, kReplicaUpChannel, kReplicaDownChannel};
  if (kind == ChannelKind::kSharded || name.size() > kChannelPatternBytesMax) return false;
  return std::ranges::any_of(kChannels, [&](const char* channel) {
    return kind == ChannelKind::kPattern ? GlobMatches(name, channel) : name == channel;
  });
}

SentinelWatch::SentinelWatch(Node& node, Clock& clock, KeyService& service, std::string address,
                             std::string sentinel_address, const std::vector<std::string>& names)
    : node_(node),
      clock_(clock),
      startup_ends_at_(clock.Now() + kSentinelStartupTime),
      board_({.self = node.self(),
              .address = std::move(address),
              .ring = [&node] { return node.ring(); },
              .serves = [&service] { return service.Check().ok(); },
              .reaches = [&service](MemberId member) { return service.Reaches(member); },
              .on_question = [this](bool is_replica, const std::string& reader) { NoteQuestion(is_replica, reader); },
              .sentinel_address = std::move(sentinel_address)},
             node.channels(), node.executor(0), clock),
      names_(names.begin(), names.end()) {}

void SentinelWatch::Find(const std::string& name, std::string reader, ChannelHub::Done<SentinelRoles> done) {
  has_clients_ = true;
  if (names_.size() < kSentinelNamesMax && IsFitForEvents(name)) names_.insert(name);
  AskBoard({.reader = std::move(reader)}, std::move(done));
}

void SentinelWatch::AskBoard(const SentinelQuestion& question, ChannelHub::Done<SentinelRoles> done) {
  board_.Find(question, [this, question, done = std::move(done)](SentinelRoles roles) mutable {
    if (!roles.serves && clock_.Now() < startup_ends_at_) {
      auto again = [this, question, done = std::move(done)]() mutable { AskBoard(question, std::move(done)); };
      node_.executor(0).RunAt(clock_.Now() + kSentinelStartupPause, std::move(again));
      return;
    }
    // Poll() tells the subscribers, and needs only a first state to compare with.
    if (!looking_ || !announced_.has_value()) Announce(roles);
    done(std::move(roles));
  });
}

void SentinelWatch::NoteQuestion(bool is_replica, const std::string& reader) {
  const std::lock_guard lock(mutex_);
  followed_ = is_replica ? std::optional(board_.master().address) : std::nullopt;
  if (reader.empty()) return;
  readers_[reader] = clock_.Now() + kSentinelReaderLife;
  if (readers_.size() <= kSentinelReadersMax) return;
  readers_.erase(std::ranges::min_element(readers_, {}, [](const auto& one) { return one.second; }));
}

std::optional<std::string> SentinelWatch::MasterShownTo(const std::string& reader) const {
  const std::lock_guard lock(mutex_);
  const auto found = readers_.find(reader);
  return found != readers_.end() && clock_.Now() < found->second ? followed_ : std::nullopt;
}

void SentinelWatch::AddListener(uint64_t id, ChannelKind kind) {
  listeners_.insert(id);
  if (kind == ChannelKind::kPlain) has_clients_ = true;
  if (!std::exchange(looking_, true)) Poll();
}

void SentinelWatch::RemoveListener(uint64_t id) {
  listeners_.erase(id);
  for (const ChannelKind kind : {ChannelKind::kPlain, ChannelKind::kPattern}) guests_.Remove(id, kind, {});
}

void SentinelWatch::Poll() {
  looking_ = !listeners_.empty();
  if (!looking_) return;
  board_.Find({.makes_first_appointment = has_clients_}, [this](const SentinelRoles& roles) {
    // The news waits until the clients of a failed master have found the next one. ioredis 5 gives up for good if it
    // hears of a switch while it asks a sentinel.
    node_.executor(0).RunAt(clock_.Now() + kSentinelPollInterval, [this, roles] {
      // Where nobody uses Sentinel, an application that subscribes to "*" expects only its own messages.
      if (has_clients_ || roles.master.epoch > 0) Announce(roles);
      Poll();
    });
  });
}

void SentinelWatch::Announce(const SentinelRoles& roles) {
  if (!roles.serves) return;
  const std::optional<SentinelRoles> before = std::exchange(announced_, roles);
  if (!before.has_value()) return;
  const std::string master = SpacedAddress(roles.master.address);
  for (const std::string& name : names_) {
    if (before->master.address != roles.master.address) {
      Publish(kSwitchMasterChannel, absl::StrCat(name, " ", SpacedAddress(before->master.address), " ", master));
    }
    const auto describe = [&](const std::string& address) {
      return absl::StrCat("slave ", address, " ", SpacedAddress(address), " @ ", name, " ", master);
    };
    for (const auto& [member, address] : before->replicas) {
      if (!roles.replicas.contains(member) && member != roles.master.member)
        Publish(kReplicaDownChannel, describe(address));
    }
    for (const auto& [member, address] : roles.replicas) {
      if (!before->replicas.contains(member)) Publish(kReplicaUpChannel, describe(address));
    }
  }
}

void SentinelWatch::Publish(const char* channel, std::string text) {
  const auto message = std::make_shared<const ChannelMessage>(ChannelMessage{channel, std::move(text)});
  guests_.Deliver(message);
  node_.channels().PublishHere(*message);
}

}  // namespace henge
