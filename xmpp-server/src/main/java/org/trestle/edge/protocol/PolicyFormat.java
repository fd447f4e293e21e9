package org.trestle.edge.protocol;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.SharedKey;

/** The encoding of an {@link EdgePolicy}. */
final class PolicyFormat {
    /** Lists and maps have no limit on their number of elements, because the maximum frame size already bounds them. */
    private static final int MAX_ELEMENTS = Integer.MAX_VALUE;

    private PolicyFormat() {}

    /**
     * Writes the policy. The creation and retirement times of a key are omitted; only a flag says whether the key is
     * still valid.
     */
    static void write(DataOutputStream out, EdgePolicy policy) throws IOException {
        WireFields.list(out, policy.members(), out::writeUTF);
        out.writeBoolean(policy.draining());
        WireFields.list(out, policy.names(), out::writeUTF);
        CredentialSnapshot credentials = policy.credentials();
        WireFields.list(out, credentials.keys(), key -> {
            out.writeInt(key.epoch());
            out.writeUTF(key.secret());
            out.writeBoolean(key.valid());
        });
        WireFields.list(out, credentials.revoked().entrySet(), revoked -> {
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
                Set.copyOf(WireFields.list(in, MAX_ELEMENTS, () -> WireFields.text(in))),
                in.readBoolean(),
                Set.copyOf(WireFields.list(in, MAX_ELEMENTS, () -> WireFields.text(in))),
                new CredentialSnapshot(
                        Map.of(),
                        WireFields.list(
                                in,
                                MAX_ELEMENTS,
                                () -> new SharedKey(
                                        in.readInt(),
                                        in.readUTF(),
                                        Instant.EPOCH,
                                        in.readBoolean() ? null : Instant.EPOCH)),
                        WireFields.map(in, MAX_ELEMENTS, () -> new Revocation(in.readLong(), in.readInt())),
                        in.readBoolean()),
                in.available() > 0 && in.readBoolean());
    }
}
