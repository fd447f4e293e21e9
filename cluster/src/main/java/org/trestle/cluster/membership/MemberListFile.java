package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;

/**
 * Stores the last known list of members in a file next to the Raft log. A starting node uses it to find the other
 * members before it has heard from them.
 *
 * <p>From feature level 10 on, the number of the format is the level that the cluster has reached. Every release reads
 * this file before its log and refuses an unknown format, so none starts with the data of a later level.
 */
public final class MemberListFile {
    private static final String FILE = "members";
    private static final String FORMAT = "trestle-members ";
    private static final Pattern HEADER = Pattern.compile(FORMAT + "([1-9][0-9]{0,5})");

    /** The format that all releases read. */
    private static final int FIRST_FORMAT = 1;

    private MemberListFile() {}

    /** Replaces the file of a cluster whose feature level is not known yet. */
    public static void write(Path cluster, List<AdmissionProtocol.Member> members) throws IOException {
        write(cluster, members, FIRST_FORMAT);
    }

    /** Replaces the file, writing one line per member. */
    public static void write(Path cluster, List<AdmissionProtocol.Member> members, int level) throws IOException {
        StringBuilder text = new StringBuilder(FORMAT).append(formatOf(level)).append('\n');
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

    /** Returns the number of the format for a feature level. The cluster's level is never lower than that number. */
    public static int formatOf(int level) {
        return level < Cluster.LEVEL_ORDERED_HANDOVER ? FIRST_FORMAT : level;
    }

    /** Returns the feature level that the cluster is known to have reached. */
    public static int level(Path cluster) throws IOException {
        Path file = cluster.resolve(FILE);
        return Files.exists(file) ? level(file, Files.readString(file).split("\n", -1)[0]) : FIRST_FORMAT;
    }

    private static int level(Path file, String firstLine) throws IOException {
        Matcher header = HEADER.matcher(firstLine);
        if (!header.matches()) {
            throw new IOException(file + " is not a member list in this version's format");
        }
        int level = Integer.parseInt(header.group(1));
        if (level > Cluster.CURRENT_LEVEL) {
            throw new IOException("the cluster of " + file.getParent() + " has reached feature level " + level
                    + ", and this release supports only " + Cluster.CURRENT_LEVEL
                    + ". Install the later release again, or restore a backup of this release into an empty node.");
        }
        return level;
    }

    /** Returns the members in the file, or an empty list if the file does not exist. */
    public static List<AdmissionProtocol.Member> read(Path cluster) throws IOException {
        Path file = cluster.resolve(FILE);
        if (!Files.exists(file)) {
            return List.of();
        }
        String[] lines = Files.readString(file).split("\n", -1);
        level(file, lines[0]);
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
