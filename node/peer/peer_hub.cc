#include "node/peer/peer_hub.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "node/rpc/channel_settings.h"
#include "node/rpc/frame_codec.h"

namespace henge {

std::string HelloFragment(const PeerIdentity& identity, MemberId to) {
  v1::PeerHello hello;
  hello.set_cluster(identity.cluster.value());
  hello.set_member(identity.self.value());
  hello.set_store(identity.store.value());
  hello.set_process(identity.process);
  hello.set_state_version(identity.state_version.value());
  hello.set_state_digest(identity.state_digest);
  hello.set_protocol(kPeerProtocol);
  hello.set_to(to.value());
  std::string fragment;
  AppendField(v1::PeerFrame::kHelloFieldNumber, hello, &fragment);
  return fragment;
}

PeerHub::PeerHub(PeerHubOptions options, SocketThreads threads, const Clock& clock, Tracer& tracer)
    : options_(std::move(options)), threads_(std::move(threads)), clock_(clock), tracer_(tracer) {
  for (LoopExecutor* loop : threads_.shards) {
    const auto shard = static_cast<int>(transports_.size());
    transports_.push_back(std::make_unique<ShardTransport>(shard, *loop, clock, options_.calls_max));
  }
  SetPeers(options_.peers);
}

PeerHub::~PeerHub() { Stop(); }

void PeerHub::SetPeers(std::vector<PeerAddress> peers) {
  std::lock_guard lock(mutex_);
  if (stopped_) return;
  std::erase_if(ending_, [](const auto& one) { return one.second->ended(); });
  // The counters of a member go on at its new address.
  std::map<MemberId, std::vector<std::shared_ptr<ShardTransport::PeerFigures>>> figures;
  for (auto at = peers_.begin(); at != peers_.end();) {
    const PeerLinkOptions& link = at->second.link->options();
    const auto same = std::find_if(peers.begin(), peers.end(), [&link](const PeerAddress& peer) {
      return peer.member == link.member && peer.address == link.address;
    });
    const auto next = std::next(at);
    if (same != peers.end()) {
      peers.erase(same);
    } else {
      figures[link.member] = at->second.figures;
      Remove(at);
    }
    at = next;
  }
  for (PeerAddress& peer : peers) {
    auto& kept = figures[peer.member];
    Add(std::move(peer), std::move(kept));
  }
}

void PeerHub::SetLevel(ReleaseLevel level) {
  std::lock_guard lock(mutex_);
  if (level < kLevelOfLargeWork || std::exchange(uses_pieces_, true)) return;
  for (const auto& [number, peer] : peers_) peer.link->UsePieces();
}

void PeerHub::Add(PeerAddress peer, std::vector<std::shared_ptr<ShardTransport::PeerFigures>> figures) {
  const int number = FreeNumber();
  PeerLinkOptions link;
  link.member = peer.member;
  link.name = std::move(peer.name);
  link.address = std::move(peer.address);
  link.other_addresses = std::move(peer.others);
  link.credentials = options_.credentials;
  link.threads = threads_;
  link.tls = options_.tls;
  link.check_certificate = options_.check_certificate;
  link.hello = HelloFragment(options_.identity, peer.member);
  link.cluster = options_.identity.cluster;
  link.waiting_bytes_max = options_.waiting_bytes_max;
  link.seed = options_.identity.process + uint64_t{peer.member.value()};
  while (figures.size() < transports_.size()) {
    figures.push_back(std::make_shared<ShardTransport::PeerFigures>(link.name));
  }
  Peer& added = peers_[number];
  added.figures = std::move(figures);
  added.link = std::make_shared<PeerLink>(number, std::move(link), static_cast<PeerLinkEvents&>(*this),
                                          *threads_.shards[0], clock_, tracer_);
  for (size_t i = 0; i < transports_.size(); ++i) transports_[i]->PostPeer(number, added.link, added.figures[i]);
  if (uses_pieces_) added.link->UsePieces();
  if (connecting_) added.link->Connect();
}

void PeerHub::Remove(std::map<int, Peer>::iterator at) {
  at->second.link->End();
  for (auto& transport : transports_) transport->PostPeer(at->first, nullptr, nullptr);
  ending_[at->first] = at->second.link;
  peers_.erase(at);
}

// The number of a link that has ended may still be in a message of its last callback, which is posted by then.
int PeerHub::FreeNumber() const {
  int number = 0;
  while (peers_.contains(number) || ending_.contains(number)) ++number;
  return number;
}

std::vector<std::shared_ptr<PeerLink>> PeerHub::Links() const {
  std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<PeerLink>> links;
  links.reserve(peers_.size());
  for (const auto& [number, peer] : peers_) links.push_back(peer.link);
  return links;
}

void PeerHub::Connect() {
  {
    std::lock_guard lock(mutex_);
    connecting_ = true;
  }
  for (const auto& link : Links()) link->Connect();
}

void PeerHub::Drop() {
  for (const auto& link : Links()) link->Drop();
}

void PeerHub::Stop() {
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  std::vector<std::shared_ptr<PeerLink>> links = Links();
  for (const auto& [number, link] : ending_) links.push_back(link);  // changes no more
  for (const auto& link : links) link->Stop();
}

std::vector<PeerHub::PeerState> PeerHub::Peers() const {
  std::vector<PeerState> peers;
  for (const auto& link : Links()) {
    peers.push_back(
        {link->options().member, link->options().name, link->connected(), link->last_error(), link->peer_store()});
  }
  return peers;
}

bool PeerHub::IsConnected(MemberId member) const {
  std::lock_guard lock(mutex_);
  return std::any_of(peers_.begin(), peers_.end(), [member](const auto& one) {
    const PeerLink& link = *one.second.link;
    return link.options().member == member && link.connected();
  });
}

// Does not wait for SetPeers(), which may wait for the calling link.
bool PeerHub::IsLost() const {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock()) return false;
  const auto connected =
      std::count_if(peers_.begin(), peers_.end(), [](const auto& one) { return one.second.link->connected(); });
  return 2 * (static_cast<size_t>(connected) + 1) <= peers_.size() + 1;
}

std::shared_ptr<grpc::Channel> PeerHub::ChannelTo(MemberId member) const {
  for (const auto& link : Links()) {
    if (link->options().member == member) return link->channel();
  }
  return nullptr;
}

void PeerHub::AddFigures(FigureList* sum) const {
  std::lock_guard lock(mutex_);
  for (size_t shard = 0; shard < transports_.size(); ++shard) {
    for (const auto& [number, peer] : peers_) sum->Add(*peer.figures[shard]);
  }
}

void PeerHub::OnRefusedAsSecond(const std::string& peer) {
  const MonotonicTime now = clock_.Now();
  const bool news = refused_until_.exchange(now + kRefusalHolds) < now;
  {
    std::lock_guard lock(mutex_);
    refused_by_ = peer;
  }
  if (!news) return;
  tracer_.Event(Severity::kAlarm, "SecondProcess",
                {{"peer", peer},
                 {"advice", std::string("another process of this member lives: this one serves no clients. Stop one of "
                                        "the two; if the data directory was copied, delete the copy")}});
}

void PeerHub::OnShutOut(MemberId peer, const absl::Status& refusal) {
  if (shut_out_) shut_out_(peer, refusal);
}

std::string PeerHub::RefusedAsSecondBy() const {
  if (refused_until_.load() < clock_.Now()) return "";
  std::lock_guard lock(mutex_);
  return refused_by_;
}

absl::Status PeerHub::CheckOnlyProcess() const {
  const MonotonicTime until = refused_until_.load(std::memory_order_relaxed);
  if (until == MonotonicTime{} || until < clock_.Now()) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("this node serves no clients: ", RefusedAsSecondBy(),
                   " knows another live process of this member; stop one of the two, or use another node"));
}

void PeerHub::OnBroken(int peer, uint64_t stream, const absl::Status& why) {
  for (auto& transport : transports_) transport->PostBroken(peer, stream, why);
}

}  // namespace henge
