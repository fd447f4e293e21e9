package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.NodeId;

/**
 * Stores the last known list of members in a file next to the Raft log. A starting node uses it to find the other
 * members before it has heard from them.
 */
public final class MemberListFile {
    private static final String FILE = "members";
    private static final String FORMAT = "trestle-members 1";

    private MemberListFile() {}

    /** Replaces the file, writing one line per member. */
    public static void write(Path cluster, List<AdmissionProtocol.Member> members) throws IOException {
        StringBuilder text = new StringBuilder(FORMAT).append('\n');
        for (AdmissionProtocol.Member member : members) {
            text.append(member.id())
                    .append(' ')
                    .append(member.cluster())
                    .append(' ')
                    .append(member.client())
                    .append(' ')
                    .append(member.name())
                    .append('\n');
        }
        DurableFiles.write(cluster.resolve(FILE), text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the members in the file, or an empty list if the file does not exist. */
    public static List<AdmissionProtocol.Member> read(Path cluster) throws IOException {
        Path file = cluster.resolve(FILE);
        if (!Files.exists(file)) {
            return List.of();
        }
        String[] lines = Files.readString(file).split("\n", -1);
        if (!lines[0].equals(FORMAT)) {
            throw new IOException(file + " is not a member list in this version's format");
        }
        List<AdmissionProtocol.Member> members = new ArrayList<>();
        for (int i = 1; i < lines.length; i++) {
            String[] fields = lines[i].split(" ", 4);
            if (fields.length == 4) {
                members.add(new AdmissionProtocol.Member(
                        new NodeId(fields[0]),
                        fields[3],
                        NodeAddress.parse(fields[1], 1),
                        NodeAddress.parse(fields[2], 1)));
            }
        }
        return members;
    }
}
