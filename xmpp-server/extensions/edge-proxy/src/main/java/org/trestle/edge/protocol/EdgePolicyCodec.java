package org.trestle.edge.protocol;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/** The encoding of an {@link EdgePolicy}. */
final class EdgePolicyCodec {
    /** Lists and maps have no limit on their number of elements, because the maximum frame size already bounds them. */
    private static final int MAX_ELEMENTS = Integer.MAX_VALUE;

    private EdgePolicyCodec() {}

    /**
     * Writes the policy. The creation and retirement times of a key are omitted; only a flag says whether the key is
     * still valid.
     */
    static void write(DataOutputStream out, EdgePolicy policy) throws IOException {
        ControlMessageFieldCodec.list(out, policy.members(), out::writeUTF);
        out.writeBoolean(policy.draining());
        ControlMessageFieldCodec.list(out, policy.names(), out::writeUTF);
        CredentialSnapshot credentials = policy.credentials();
        ControlMessageFieldCodec.list(out, credentials.keys(), key -> {
            out.writeInt(key.epoch());
            out.writeUTF(key.secret());
            out.writeBoolean(key.valid());
        });
        ControlMessageFieldCodec.list(out, credentials.revoked().entrySet(), revoked -> {
            out.writeUTF(revoked.getKey());
            out.writeLong(revoked.getValue().generation());
            out.writeInt(revoked.getValue().upToEpoch());
        });
        out.writeBoolean(credentials.timeLimited());
        if (policy.federating()) {
            out.writeBoolean(true);
        }
    }

    static EdgePolicy read(DataInputStream in) throws IOException {
        return new EdgePolicy(
                Set.copyOf(ControlMessageFieldCodec.list(in, MAX_ELEMENTS, () -> ControlMessageFieldCodec.text(in))),
                in.readBoolean(),
                Set.copyOf(ControlMessageFieldCodec.list(in, MAX_ELEMENTS, () -> ControlMessageFieldCodec.text(in))),
                new CredentialSnapshot(
                        Map.of(),
                        ControlMessageFieldCodec.list(
                                in,
                                MAX_ELEMENTS,
                                () -> new TurnRestSharedSecret(
                                        in.readInt(),
                                        in.readUTF(),
                                        Instant.EPOCH,
                                        in.readBoolean() ? null : Instant.EPOCH)),
                        ControlMessageFieldCodec.map(
                                in, MAX_ELEMENTS, () -> new Revocation(in.readLong(), in.readInt())),
                        in.readBoolean()),
                in.available() > 0 && in.readBoolean());
    }
}
