package org.trestle.xmpp.component;

import java.util.ArrayList;
import java.util.List;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcMethod;

/**
 * A program or connector that logs in to a node with one secret of a call bridge or gateway.
 *
 * @param instance the connector's name, or an empty string without a connector
 * @param isConnected false for a standby, and for a peer that has just left and may be reconnecting
 */
public record SecretUse(String fingerprint, String host, String instance, boolean isConnected) {
    /** The RPC that returns a node's uses. Its request is the component's name. */
    public static final RpcMethod<String, List<SecretUse>> RPC = new RpcMethod<>(
            "component-secret-uses", RpcCodec.TEXT, new RpcCodec<>(SecretUse::encode, SecretUse::decode));

    private static final VersionedEncoding ENCODING = new VersionedEncoding(1);

    boolean isSamePeer(SecretUse other) {
        return host.equals(other.host) && instance.equals(other.instance);
    }

    private static byte[] encode(List<SecretUse> uses) {
        return ENCODING.write(out -> {
            out.writeInt(uses.size());
            for (SecretUse each : uses) {
                out.writeUTF(each.fingerprint);
                out.writeUTF(each.host);
                out.writeUTF(each.instance);
                out.writeBoolean(each.isConnected);
            }
        });
    }

    private static List<SecretUse> decode(byte[] bytes) {
        return ENCODING.read(bytes, in -> {
            List<SecretUse> uses = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                uses.add(new SecretUse(in.readUTF(), in.readUTF(), in.readUTF(), in.readBoolean()));
            }
            return uses;
        });
    }
}
