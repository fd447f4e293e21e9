package org.trestle.xmpp.endpoint;

import java.io.DataInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;

/**
 * What one node, or the whole cluster, has counted for a component.
 *
 * @param returned the stanzas for the component that went back to their senders, by cause
 * @param returnedToBridge the component's own stanzas that went back to it, by cause
 */
public record TrafficSummary(
        long toBridge,
        long fromBridge,
        Map<String, Long> returned,
        Map<String, Long> returnedToBridge,
        ResponseTimes iqs) {
    /** The RPC, whose request is the component's domain. */
    public static final RpcMethod<String, TrafficSummary> RPC = new RpcMethod<>(
            "component-traffic", RpcCodec.TEXT, new RpcCodec<>(TrafficSummary::encode, TrafficSummary::decode));

    public static final TrafficSummary NONE = new TrafficSummary(0, 0, Map.of(), Map.of(), ResponseTimes.NONE);

    private static final VersionedEncoding ENCODING = new VersionedEncoding(1);

    public TrafficSummary plus(TrafficSummary other) {
        return new TrafficSummary(
                toBridge + other.toBridge,
                fromBridge + other.fromBridge,
                sum(returned, other.returned),
                sum(returnedToBridge, other.returnedToBridge),
                iqs.plus(other.iqs));
    }

    private static Map<String, Long> sum(Map<String, Long> one, Map<String, Long> other) {
        Map<String, Long> sum = new HashMap<>(one);
        other.forEach((cause, count) -> sum.merge(cause, count, Long::sum));
        return sum;
    }

    public byte[] encode() {
        return ENCODING.write(out -> {
            out.writeLong(toBridge);
            out.writeLong(fromBridge);
            for (Map<String, Long> counts : List.of(returned, returnedToBridge)) {
                out.writeInt(counts.size());
                for (Map.Entry<String, Long> each : counts.entrySet()) {
                    out.writeUTF(each.getKey());
                    out.writeLong(each.getValue());
                }
            }
            iqs.write(out);
        });
    }

    public static TrafficSummary decode(byte[] bytes) {
        return ENCODING.read(
                bytes,
                in -> new TrafficSummary(
                        in.readLong(), in.readLong(), readCounts(in), readCounts(in), ResponseTimes.read(in)));
    }

    private static Map<String, Long> readCounts(DataInputStream in) throws IOException {
        Map<String, Long> counts = new HashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            counts.put(in.readUTF(), in.readLong());
        }
        return counts;
    }
}
