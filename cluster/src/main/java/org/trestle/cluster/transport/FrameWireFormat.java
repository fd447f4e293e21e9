package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.trestle.cluster.api.Cluster;

/**
 * The frame on the wire: u32 length of what follows, u8 kind, u8 length of the subject, the subject in ASCII, u64
 * request id, body. All numbers are big-endian.
 */
final class FrameWireFormat {
    static final int LENGTH = 4;
    static final int MAX_SUBJECT_LENGTH = 64;
    /** Size of the fields that every frame has after its length: kind, subject length and request ID. */
    static final int FIXED = 1 + 1 + 8;
    /** Maximum frame size until the peer's greeting has arrived. */
    static final int MAX_HELLO_BYTES = 256;

    /**
     * The newest version of the inter-node protocol that this node supports, which is its feature level. The connecting
     * node sends it with the {@linkplain PeerVersions#oldest oldest one} that it accepts, and gets the newest common version.
     */
    static final int VERSION = Cluster.CURRENT_LEVEL;

    /**
     * Optional fourth byte of a greeting. It marks a link for Raft and failure detection (the control plane). Releases
     * without a control plane ignore it.
     */
    static final int CONTROL_LINK = 1;

    /**
     * A value for the optional fourth byte of a link's greeting (its first frame). The next two bytes hold the number
     * of the sender's event loop, and the receiver is asked to read the link on its own event loop with the same
     * number. With the loops paired in this way, acknowledgements arrive directly on the loop that waits for them, and
     * no second thread has to be woken.
     */
    static final int PAIRED_LINK = 2;

    /** The value of the fourth byte of a greeting for a link that any event loop may read. */
    static final int UNPLACED_LINK = 0;

    /**
     * The size of the optional end of a greeting: the sender's {@linkplain PeerInstances instance}, and whether it knows
     * that it is a clone. The answer to such a greeting continues with the recipient's instance and a verdict. Earlier
     * releases ignore both.
     */
    static final int INSTANCE_BYTES = Long.BYTES + 1;

    /** The byte that follows them if a {@link #CONTROL_LINK} carries the log. */
    static final int LOG_LINK = 3;

    /** The verdict for an admitted instance. Any other is the time in nanoseconds since its rival was last heard. */
    static final long ADMITTED = -1;

    private FrameWireFormat() {}

    /** Returns the operator message for a node that this one forms no link with, by the version in its greeting. */
    static String incompatibleMessage(int version) {
        return version > VERSION
                ? "it runs a later release, which does not accept this one; install that release on this node"
                : "its release is too old for this node or for the cluster's feature level; install this node's release"
                        + " there. To upgrade a cluster from a release before " + Cluster.PREVIOUS_RELEASE
                        + ", stop all nodes, then start them all with one release";
    }

    /** Returns the size in bytes of the header of a frame with this {@code subject}. */
    static int overhead(String subject) {
        return LENGTH + FIXED + subject.length();
    }

    static void head(ByteBuf out, FrameKind kind, String subject, long id, int bodyLength) {
        out.writeInt(FIXED + subject.length() + bodyLength);
        out.writeByte(kind.code());
        out.writeByte(subject.length());
        out.writeCharSequence(subject, StandardCharsets.US_ASCII);
        out.writeLong(id);
    }

    static String subject(String subject) {
        if (subject.isEmpty() || subject.length() > MAX_SUBJECT_LENGTH) {
            throw new IllegalArgumentException("a subject is 1 to " + MAX_SUBJECT_LENGTH + " characters: " + subject);
        }
        for (int i = 0; i < subject.length(); i++) {
            if (subject.charAt(i) <= ' ' || subject.charAt(i) > '~') {
                throw new IllegalArgumentException("a subject is ASCII without spaces: " + subject);
            }
        }
        return subject;
    }
}
