package org.trestle.feature.calls.quality;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;

/**
 * Keeps the quality reports of this node's clients in memory, as one record per call and account, and serves them to the
 * other nodes. At a limit, the record that was updated least recently is discarded. Thread-safe.
 */
public final class CallQualityLog {
    static final int MAX_RECORDS = 2000;

    /** Keeps one call with many short visits from displacing the other calls. */
    static final int MAX_RECORDS_PER_CALL = 200;

    static final Duration RETENTION = Duration.ofHours(24);

    private static final RpcMethod<RpcCodec.None, List<ParticipantQuality>> RPC = new RpcMethod<>(
            "call-quality", RpcCodec.NONE, new RpcCodec<>(CallQualityLog::encode, CallQualityLog::decode));
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final InstantSource clock;

    /** The records by call and account; the least recently updated one is first. Guarded by its own monitor. */
    private final Map<List<String>, ParticipantQuality> records = new LinkedHashMap<>();

    /**
     * The records of all nodes that have answered.
     *
     * @param participants one record per call and account; the least recently updated one is first
     * @param unresponsive the names of the nodes that did not answer, or whose release keeps no reports
     */
    public record Collected(List<ParticipantQuality> participants, List<String> unresponsive) {}

    public CallQualityLog(NodeRpc rpc, InstantSource clock) {
        this.clock = clock;
        RPC.serve(rpc, _ -> CompletableFuture.completedFuture(recent()));
    }

    public void add(ParticipantQuality.Participant sender, QualityReport report) {
        ParticipantQuality added = ParticipantQuality.of(sender, report, clock.instant());
        synchronized (records) {
            ParticipantQuality earlier = records.remove(added.key());
            records.put(added.key(), earlier == null ? added : earlier.followedBy(added));
            if (earlier == null) {
                List<List<String>> ofCall = records.keySet().stream()
                        .filter(key -> key.get(0).equals(sender.call()))
                        .toList();
                if (ofCall.size() > MAX_RECORDS_PER_CALL) {
                    records.remove(ofCall.get(0));
                } else if (records.size() > MAX_RECORDS) {
                    records.remove(records.keySet().iterator().next());
                }
            }
        }
    }

    @Nullable
    ParticipantQuality find(String call, String account) {
        synchronized (records) {
            return records.get(List.of(call, account));
        }
    }

    private List<ParticipantQuality> recent() {
        Instant oldest = clock.instant().minus(RETENTION);
        synchronized (records) {
            records.values().removeIf(each -> each.updated().isBefore(oldest));
            return List.copyOf(records.values());
        }
    }

    /** Asks every node for its records, and merges those of a participant who has moved between nodes. */
    public static CompletionStage<Collected> collect(Cluster cluster) {
        return MemberQuery.servers(cluster.members())
                .call(cluster.rpc(), RPC, RpcCodec.None.VALUE)
                .thenApply(CallQualityLog::merge);
    }

    private static Collected merge(MemberReplies<List<ParticipantQuality>> replies) {
        List<String> unresponsive = new ArrayList<>();
        Map<List<String>, ParticipantQuality> merged = new LinkedHashMap<>();
        replies.values(missing -> unresponsive.add(missing.name())).stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparing(ParticipantQuality::updated))
                .forEach(later -> {
                    ParticipantQuality earlier = merged.remove(later.key());
                    merged.put(later.key(), earlier == null ? later : earlier.followedBy(later));
                });
        return new Collected(List.copyOf(merged.values()), List.copyOf(unresponsive));
    }

    private static byte[] encode(List<ParticipantQuality> all) {
        return FORMAT.write(out -> {
            out.writeInt(all.size());
            for (ParticipantQuality each : all) {
                each.write(out);
            }
        });
    }

    private static List<ParticipantQuality> decode(byte[] reply) {
        return FORMAT.read(reply, in -> {
            List<ParticipantQuality> all = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                all.add(ParticipantQuality.read(in));
            }
            return all;
        });
    }
}
