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
// The port opens before the node has reached the other members. For this long after the start, a SENTINEL command
// therefore waits for those members. Some clients would mistake a reply without a master for a wrong service name.
constexpr Duration kSentinelStartupTime = std::chrono::seconds(3);
constexpr Duration kSentinelStartupPause = std::chrono::milliseconds(20);
// Bounds the service names that are remembered, because clients choose them.
constexpr size_t kSentinelNamesMax = 64;
constexpr size_t kSentinelNameBytesMax = 256;
// The time that a client has to connect to a replica and verify its role. A slower client asks a sentinel again.
constexpr Duration kSentinelReaderLife = std::chrono::seconds(5);
constexpr size_t kSentinelReadersMax = 4096;

// Returns true if `name` is safe to put into an event. Clients split events into words, some at any Unicode space. A
// name of several words could thus inject a false address for the master.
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
    // While polling is on, Poll() announces the changes of roles. Announce() is then called here only once, to record
    // the initial roles with which Poll() compares.
    if (!polling_ || !announced_.has_value()) Announce(roles);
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
  if (!std::exchange(polling_, true)) Poll();
}

void SentinelWatch::RemoveListener(uint64_t id) {
  listeners_.erase(id);
  for (const ChannelKind kind : {ChannelKind::kPlain, ChannelKind::kPattern}) guests_.Remove(id, kind, {});
}

void SentinelWatch::Poll() {
  polling_ = !listeners_.empty();
  if (!polling_) return;
  board_.Find({.makes_first_appointment = has_clients_}, [this](const SentinelRoles& roles) {
    // The announcement is delayed until the clients of a failed master have found the next one. ioredis 5 gives up
    // permanently if it hears of a switch while it is asking a sentinel.
    node_.executor(0).RunAt(clock_.Now() + kSentinelPollInterval, [this, roles] {
      // Events are published only if Sentinel is in use, because a subscriber to "*" would not expect them otherwise.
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
