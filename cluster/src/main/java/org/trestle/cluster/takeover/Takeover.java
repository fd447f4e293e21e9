package org.trestle.cluster.takeover;

import java.io.IOException;
import java.time.Instant;
import org.trestle.cluster.api.VersionedEncoding;
import org.trestle.cluster.pki.SignedStatement;
import org.trestle.cluster.transport.TransportIdentity;

/**
 * The statement that a site has taken over. The node that starts the new cluster signs it with its identity in the old
 * cluster, so that the old members can verify it.
 *
 * @param successor the fingerprint of the new cluster's CA
 */
public record Takeover(String site, Instant at, String successor) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    public byte[] sign(TransportIdentity oldIdentity) throws IOException {
        return SignedStatement.sign(oldIdentity, FORMAT.write(out -> {
            out.writeUTF(site);
            out.writeLong(at.getEpochSecond());
            out.writeUTF(successor);
        }));
    }

    static Takeover of(SignedStatement verified) {
        return FORMAT.read(
                verified.content(),
                in -> new Takeover(in.readUTF(), Instant.ofEpochSecond(in.readLong()), in.readUTF()));
    }
}
