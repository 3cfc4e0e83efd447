package henge

import (
	"cmp"
	"sort"
	"strings"

	"henge/internal/pb"
)

const (
	slotCount     = 16384
	crcPolynomial = 0x1021 // The polynomial of CRC-16/XMODEM, which Redis Cluster uses too.
)

// A ring is one version of the cluster's layout. It never changes, so goroutines share it.
type ring struct {
	*pb.RingReply
	buckets   map[string]*pb.RingBucket
	addresses [][]string // The addresses of the owners of each range in Ranges.
}

func newRing(reply *pb.RingReply) *ring {
	r := &ring{reply, map[string]*pb.RingBucket{}, make([][]string, len(reply.Ranges))}
	for _, bucket := range reply.Buckets {
		r.buckets[bucket.Name] = bucket
	}
	members := map[uint32]string{}
	for _, node := range reply.Nodes {
		members[node.Id] = node.Address
	}
	for i, part := range reply.Ranges {
		for _, id := range part.Owners {
			r.addresses[i] = append(r.addresses[i], members[id])
		}
	}
	return r
}

func (r *ring) bucket(name string) *pb.RingBucket { return r.buckets[cmp.Or(name, defaultBucket)] }

func (r *ring) owners(bucketName, key string) []string {
	bucket, partition := r.bucket(bucketName), slotOf(key)
	tablets := bucket.GetTablets()
	tablet := sort.Search(len(tablets), func(i int) bool { return tablets[i].LastSlot >= partition })
	if bucket != nil && bucket.Home != nil {
		partition = *bucket.Home
	} else if tablet < len(tablets) {
		partition = tablets[tablet].Partition
	}
	if i := sort.Search(len(r.Ranges), func(i int) bool { return r.Ranges[i].Last >= partition }); i < len(r.Ranges) {
		return r.addresses[i]
	}
	return nil
}

// tagOf returns the key's hash tag, or the whole key if it has none.
func tagOf(key string) string {
	_, rest, _ := strings.Cut(key, "{")
	if tag, _, closed := strings.Cut(rest, "}"); closed && tag != "" {
		return tag
	}
	return key
}

func slotOf(key string) uint32 {
	tag := tagOf(key)
	var crc uint16
	for i := range len(tag) {
		crc ^= uint16(tag[i]) << 8
		for range 8 {
			crc = crc<<1 ^ crc>>15*crcPolynomial
		}
	}
	return uint32(crc % slotCount)
}
