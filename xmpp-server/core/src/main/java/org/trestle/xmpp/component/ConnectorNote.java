package org.trestle.xmpp.component;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;

/**
 * What one node knows about a component's program or connector beyond the leases.
 *
 * @param instance the connector's name, or an empty string without a connector
 * @param reason one line for the operator
 */
public record ConnectorNote(Kind kind, String address, String instance, String host, Instant at, String reason) {
    /** The RPC that returns a node's notes. */
    public static final RpcMethod<RpcCodec.None, List<ConnectorNote>> RPC = new RpcMethod<>(
            "connector-notes", RpcCodec.NONE, new RpcCodec<>(ConnectorNote::encode, ConnectorNote::decode));

    private static final VersionedEncoding ENCODING = new VersionedEncoding(1);

    /** The RPC uses these names. */
    public enum Kind {
        /** The peer has not proved a secret, so it may be anybody. */
        UNAUTHENTICATED,
        REFUSED,
        /** Several programs with this address keep replacing each other at the connector. */
        CONTESTED,
        /** The program is connected without a lease. */
        DIRECT
    }

    public boolean isRefusal() {
        return kind == Kind.UNAUTHENTICATED || kind == Kind.REFUSED;
    }

    public static byte[] encode(List<ConnectorNote> notes) {
        return ENCODING.write(out -> {
            out.writeInt(notes.size());
            for (ConnectorNote each : notes) {
                out.writeUTF(each.kind.name());
                out.writeUTF(each.address);
                out.writeUTF(each.instance);
                out.writeUTF(each.host);
                out.writeLong(each.at.toEpochMilli());
                out.writeUTF(each.reason);
            }
        });
    }

    public static List<ConnectorNote> decode(byte[] bytes) {
        return ENCODING.read(bytes, in -> {
            List<ConnectorNote> notes = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                notes.add(new ConnectorNote(
                        Kind.valueOf(in.readUTF()),
                        in.readUTF(),
                        in.readUTF(),
                        in.readUTF(),
                        Instant.ofEpochMilli(in.readLong()),
                        in.readUTF()));
            }
            return notes;
        });
    }
}
