package org.trestle.cluster.takeover;

import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.log.LastEntry;

/**
 * What a member tells the others about itself. It needs no quorum to do so.
 *
 * @param log the end of its log; null while it is opening the log
 * @param vouches whether it has served a moment ago, or an operator has confirmed on it that no site has taken over
 * @param takeoverBy the node whose takeover it is waiting for or carrying out, or null
 * @param proof the signed {@link Takeover} if the member is superseded, and otherwise empty
 */
public record MemberReport(
        Placement placement,
        @Nullable LastEntry log,
        boolean serving,
        boolean vouches,
        @Nullable NodeId takeoverBy,
        byte[] proof) {
    static final String SUBJECT = "takeover.report";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    public boolean superseded() {
        return proof.length > 0;
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(placement.site());
            out.writeBoolean(placement.witness());
            out.writeBoolean(log != null);
            if (log != null) {
                out.writeLong(log.term());
                out.writeLong(log.index());
            }
            out.writeBoolean(serving);
            out.writeBoolean(vouches);
            out.writeBoolean(takeoverBy != null);
            if (takeoverBy != null) {
                out.writeUTF(takeoverBy.value());
            }
            VersionedEncoding.bytes(out, proof);
        });
    }

    static MemberReport decode(byte[] bytes) {
        return FORMAT.read(
                bytes,
                in -> new MemberReport(
                        new Placement(in.readUTF(), in.readBoolean()),
                        in.readBoolean() ? new LastEntry(in.readLong(), in.readLong()) : null,
                        in.readBoolean(),
                        in.readBoolean(),
                        in.readBoolean() ? new NodeId(in.readUTF()) : null,
                        VersionedEncoding.bytes(in)));
    }
}
