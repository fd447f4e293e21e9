package org.trestle.cluster.takeover;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.pki.SignedStatement;
import org.trestle.cluster.transport.TransportIdentity;

/**
 * The statement that a site has taken over, that an operator has recovered the cluster from one node, or that an operator
 * has kept one of two histories. The node that continues signs it with its identity in the old cluster, so that the old members can verify it.
 *
 * @param site the site, the name of the node whose history is kept, or a {@link #recoveryFrom}
 * @param successor the fingerprint of the CA of the cluster that continues
 * @param discarded the only members to which the choice of a history applies; empty if a site has taken over
 */
public record Takeover(String site, Instant at, String successor, List<NodeId> discarded) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** No reader of {@link #FORMAT} accepts this version, so an announcement cannot pass as a proof. */
    private static final VersionedEncoding ANNOUNCEMENT = new VersionedEncoding(0);

    /** A site label has no spaces, and the previous release can show this text in place of one. */
    private static final String RECOVERY_PREFIX = "of node ";

    public Takeover {
        discarded = List.copyOf(discarded);
    }

    /** Returns whether an operator has chosen between two histories. */
    public boolean isChoice() {
        return !discarded.isEmpty();
    }

    /** Returns the {@link #site} of a forced recovery from this node. */
    public static String recoveryFrom(String nodeName) {
        return RECOVERY_PREFIX + nodeName;
    }

    /** Returns the name of the node from which an operator has recovered the cluster, or null for another kind of takeover. */
    public @Nullable String recoveredNode() {
        return !isChoice() && site.startsWith(RECOVERY_PREFIX) ? site.substring(RECOVERY_PREFIX.length()) : null;
    }

    public boolean isRecovery() {
        return recoveredNode() != null;
    }

    /** Returns the proof, which fences the old members that receive it. */
    public byte[] sign(TransportIdentity oldIdentity) throws IOException {
        return SignedStatement.sign(oldIdentity, encode(FORMAT));
    }

    /** Returns a signed statement that fences nobody, and may therefore be shown to anybody. */
    public byte[] announce(TransportIdentity oldIdentity) throws IOException {
        return SignedStatement.sign(oldIdentity, encode(ANNOUNCEMENT));
    }

    private byte[] encode(VersionedEncoding format) {
        return format.write(out -> {
            out.writeUTF(site);
            out.writeLong(at.getEpochSecond());
            out.writeUTF(successor);
            for (NodeId member : discarded) {
                out.writeUTF(member.value());
            }
        });
    }

    public static Takeover of(SignedStatement verified) {
        return decode(FORMAT, verified.content());
    }

    public static Takeover ofAnnouncement(SignedStatement verified) {
        return decode(ANNOUNCEMENT, verified.content());
    }

    /** Reads a proof that this cluster has signed or verified before it stored it. */
    public static Takeover ofStored(byte[] proof) {
        return decode(FORMAT, SignedStatement.unverifiedContent(proof));
    }

    private static Takeover decode(VersionedEncoding format, byte[] content) {
        return format.read(content, in -> {
            String site = in.readUTF();
            Instant at = Instant.ofEpochSecond(in.readLong());
            String successor = in.readUTF();
            List<NodeId> discarded = new ArrayList<>();
            while (in.available() > 0) {
                discarded.add(new NodeId(in.readUTF()));
            }
            return new Takeover(site, at, successor, discarded);
        });
    }
}
