package org.trestle.cluster.takeover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.io.VersionedEncoding;

/**
 * The message that tells a member of a superseded cluster about the takeover, and invites it to the new cluster. The
 * member stores it beside its log, and does not use that log again unless an operator lifts the fence.
 *
 * @param proof the signed {@link Takeover}
 * @param token the invitation for this member; empty if another former member has passed the proof on
 * @param members the addresses through which the member can join
 * @param joinNow whether the member joins without waiting for an operator's command
 * @param isForced whether an operator is ordering at this moment that a recovery fences even a cluster that continues
 */
public record TakeoverNotice(byte[] proof, String token, List<NodeAddress> members, boolean joinNow, boolean isForced) {
    /** The subject of the request. Its sender connects as a non-member. */
    public static final String SUBJECT = "takeover.notice";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final String FILE = "superseded";

    public TakeoverNotice {
        members = List.copyOf(members);
    }

    /** Returns a notice that only fences, and invites nobody. */
    public static TakeoverNotice withoutInvitation(byte[] proof, boolean isForced) {
        return new TakeoverNotice(proof, "", List.of(), false, isForced);
    }

    static void delete(Path directory) throws IOException {
        DurableFiles.delete(directory.resolve(FILE));
    }

    /** Returns whether the identity and log in this directory belong to a superseded cluster. */
    public static boolean existsIn(Path directory) {
        return Files.exists(directory.resolve(FILE));
    }

    static @Nullable TakeoverNotice read(Path directory) throws IOException {
        return existsIn(directory) ? decode(Files.readAllBytes(directory.resolve(FILE))) : null;
    }

    void write(Path directory) throws IOException {
        DurableFiles.write(directory.resolve(FILE), encode());
    }

    public byte[] encode() {
        return FORMAT.write(out -> {
            VersionedEncoding.bytes(out, proof);
            out.writeUTF(token);
            out.writeByte(members.size());
            for (NodeAddress member : members) {
                out.writeUTF(member.toString());
            }
            out.writeBoolean(joinNow);
            out.writeBoolean(isForced);
        });
    }

    static TakeoverNotice decode(byte[] bytes) {
        return FORMAT.read(bytes, in -> {
            byte[] proof = VersionedEncoding.bytes(in);
            String token = in.readUTF();
            List<NodeAddress> members = new ArrayList<>();
            for (int count = in.readUnsignedByte(); count > 0; count--) {
                members.add(NodeAddress.parse(in.readUTF(), 1));
            }
            return new TakeoverNotice(proof, token, members, in.readBoolean(), in.available() > 0 && in.readBoolean());
        });
    }

    @Override
    public String toString() {
        return "TakeoverNotice[members=" + members + ", joinNow=" + joinNow + "]";
    }
}
