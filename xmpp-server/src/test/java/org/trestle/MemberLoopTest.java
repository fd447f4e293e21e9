package org.trestle;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Finds the classes of the server that list the members and call them, without using {@code MemberQuery}. */
final class MemberLoopTest {
    private static final String API = "org/trestle/cluster/api/";
    private static final Set<String> CALLS =
            Set.of("NodeRpc.call", "NodeRpc.callBulk", "RpcMethod.call", "RpcEndpoint.call");
    private static final Set<String> MEMBER_LISTS = Set.of(
            "MemberView.all",
            "MemberView.servers",
            "MemberView.serversUp",
            "MemberView.otherServers",
            "MemberView.otherServersUp",
            "ClusterStatus.peers",
            "ClusterStatus.servers");

    /** None of these reports what the members have answered. */
    private static final Set<String> EXCEPTIONS = Set.of(
            // They notify the members, and read no replies.
            "CallReconciler",
            "DeliveryAnnouncer",
            "UploadContentStore",
            // They act on each reply as it arrives, or retry each member separately.
            "Claim",
            "EarlierChangesQuery",
            "FinalInputBarrier",
            "MissedStanzaCheck",
            "TlsTicketKeyExchange",
            "TransferFallback",
            // They choose the members that they need.
            "HalfOpenConnections",
            "SessionReplicator",
            "SessionTransfer",
            "StoreRpc");

    @Test
    void onlyTheKnownClassesLoopOverTheMembersThemselves() throws IOException {
        Set<String> found = new TreeSet<>();
        for (Path module : find(Path.of("."), 3, "pom.xml")) {
            Path classes = module.resolveSibling("target/classes");
            for (Path file :
                    Files.isDirectory(classes) ? find(classes, Integer.MAX_VALUE, ".class") : List.<Path>of()) {
                Set<String> used = clusterMethodsOf(file);
                if (!Collections.disjoint(used, CALLS)
                        && !Collections.disjoint(used, MEMBER_LISTS)
                        && !used.contains("MemberQuery.ask")) {
                    found.add(file.getFileName().toString().replaceFirst("[$.].*", ""));
                }
            }
        }
        assertEquals(
                new TreeSet<>(EXCEPTIONS), found, "MemberQuery accounts for members that fail, are silent or are down");
    }

    private static List<Path> find(Path directory, int depth, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(directory, depth)) {
            return files.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    private static Set<String> clusterMethodsOf(Path file) throws IOException {
        Set<String> methods = new HashSet<>();
        for (PoolEntry entry : ClassFile.of().parse(file).constantPool()) {
            if (entry instanceof MemberRefEntry method
                    && method.owner().asInternalName().startsWith(API)) {
                methods.add(method.owner().asInternalName().substring(API.length()) + "."
                        + method.name().stringValue());
            }
        }
        return methods;
    }
}
