package org.trestle.xmpp.component;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;

/**
 * What one node, or the whole cluster, has measured for a component or a service account's session.
 *
 * @param backlog the number of stanzas for it that it has not confirmed
 * @param responseMillis how long its program took to answer a ping; null if it has not answered
 * @param host the IP address of its receiving connection, or null
 * @param lastDisconnect the latest end of one of a component's connections, or null
 */
public record BridgeMeasurement(
        long backlog,
        @Nullable Long responseMillis,
        @Nullable String host,
        @Nullable Disconnect lastDisconnect) {
    /** The RPC, whose request is the address. */
    public static final RpcMethod<String, BridgeMeasurement> RPC = new RpcMethod<>(
            "bridge-measurement", RpcCodec.TEXT, new RpcCodec<>(BridgeMeasurement::encode, BridgeMeasurement::decode));

    public static final BridgeMeasurement NONE = new BridgeMeasurement(0, null, null, null);

    private static final VersionedEncoding ENCODING = new VersionedEncoding(1);

    public BridgeMeasurement plus(BridgeMeasurement other) {
        return new BridgeMeasurement(
                backlog + other.backlog,
                responseMillis == null ? other.responseMillis : responseMillis,
                host == null ? other.host : host,
                lastDisconnect == null
                                || (other.lastDisconnect != null
                                        && other.lastDisconnect.at().isAfter(lastDisconnect.at()))
                        ? other.lastDisconnect
                        : lastDisconnect);
    }

    public byte[] encode() {
        return ENCODING.write(out -> {
            out.writeLong(backlog);
            out.writeLong(responseMillis == null ? -1 : responseMillis);
            out.writeUTF(host == null ? "" : host);
            if (lastDisconnect != null) {
                out.writeLong(lastDisconnect.at().toEpochMilli());
                out.writeUTF(lastDisconnect.cause());
            }
        });
    }

    public static BridgeMeasurement decode(byte[] bytes) {
        return ENCODING.read(bytes, in -> {
            long backlog = in.readLong();
            long millis = in.readLong();
            String host = in.readUTF();
            return new BridgeMeasurement(
                    backlog,
                    millis < 0 ? null : millis,
                    host.isEmpty() ? null : host,
                    in.available() > 0 ? new Disconnect(Instant.ofEpochMilli(in.readLong()), in.readUTF()) : null);
        });
    }
}
