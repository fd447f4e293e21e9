package org.trestle.feature.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.net.http.HttpLimits;

/** Tests the copies of uploads in two sites with two nodes each, and a witness. */
@Tag("slow")
final class UploadSitesTest {
    private static final byte[] CONTENT = UploadCluster.content(1_000);
    private static final int FILES = 8;

    private UploadCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new UploadCluster(directory, 5, HttpLimits.DEFAULT);
        cluster.node(4).member.place("third", true);
        cluster.node(4).service.maintenance.close();
    }

    @AfterEach
    void stop() {
        cluster.close();
        assertEquals(0, cluster.node(4).member.requests.get(), "requests to the witness");
    }

    private void label(String... sites) {
        for (int i = 0; i < sites.length; i++) {
            cluster.node(i).member.place(sites[i], false);
        }
    }

    private void setUp(boolean up, int... nodes) {
        for (int node : nodes) {
            cluster.node(node).member.up = up;
        }
    }

    /** Stops the repairs, so that a test sees the placement at the time of the acknowledgement. */
    private void suspendRepairs() {
        cluster.nodes.forEach(node -> node.service.maintenance.close());
    }

    private List<String> uploadToFirstNode() throws Exception {
        List<String> paths = new ArrayList<>();
        for (int i = 0; i < FILES; i++) {
            paths.add(cluster.node(0).upload("file" + i, null, CONTENT));
        }
        return paths;
    }

    private int copiesOn(int one, int other) throws IOException {
        return cluster.node(one).files().size() + cluster.node(other).files().size();
    }

    private void awaitOneCopyInEachSite() throws Exception {
        cluster.await(
                "each site has one copy of each file",
                () -> cluster.node(0).service.filesInOneSite().isEmpty()
                        && copiesOn(0, 1) == FILES
                        && copiesOn(2, 3) == FILES);
    }

    @Test
    void anAcknowledgedUploadIsInBothSitesAndIsReadFromTheOwnOne() throws Exception {
        label("east", "east", "west", "west");
        suspendRepairs();
        List<String> paths = uploadToFirstNode();
        assertEquals(FILES, copiesOn(2, 3));
        cluster.node(0).member.requests.set(0);
        for (String path : paths) {
            assertArrayEquals(CONTENT, cluster.node(2).get(path).body());
            assertArrayEquals(CONTENT, cluster.node(3).get(path).body());
        }
        assertEquals(0, cluster.node(0).member.requests.get());
    }

    @Test
    void anUploadFailsWhileTheOtherSiteIsUpButCannotStoreIt() throws Exception {
        label("east", "east", "west", "west");
        cluster.node(2).freeBytes = 0;
        cluster.node(3).freeBytes = 0;
        assertEquals(
                503,
                cluster.node(0).put(cluster.node(0).slot(UploadCluster.ALICE, "a", CONTENT.length, null), CONTENT));
    }

    @Test
    void labelsMoveTheCopiesOfAnExistingCluster() throws Exception {
        setUp(false, 2, 3);
        List<String> paths = uploadToFirstNode();
        label("east", "east");
        assertEquals(Map.of("east", (long) FILES), cluster.node(0).service.filesInOneSite());
        label("east", "east", "east", "east");
        setUp(true, 2, 3);
        label("east", "east", "west", "west");
        awaitOneCopyInEachSite();
        setUp(false, 0, 1);
        for (String path : paths) {
            assertArrayEquals(CONTENT, cluster.node(2).get(path).body());
        }
    }

    @Test
    void aSiteThatReturnsGetsItsCopiesBack() throws Exception {
        label("east", "east", "west", "west");
        uploadToFirstNode();
        setUp(false, 0, 1);
        cluster.await(
                "the surviving site has two copies",
                () -> Map.of("west", (long) FILES)
                        .equals(cluster.node(2).service.filesInOneSite()));
        setUp(true, 0, 1);
        awaitOneCopyInEachSite();
    }

    @Test
    void aFileOfAFormerMemberIsLostOnlyWhenThatMemberIsGivenUp() throws Exception {
        cluster.members.former = List.of(new SiteRecovery.FormerMember(
                "east-1", new NodeAddress("127.0.0.1", 1), new Placement("east", false), false, false, true));
        cluster.node(0).upload("a", null, CONTENT);
        UploadService service = cluster.node(0).service;
        UploadRecord upload = service.store.all().findFirst().orElseThrow();
        UploadRecord.Stored elsewhere = new UploadRecord.Stored(
                service.contents.newBlobName(upload), "", List.of(new NodeId("00000000000000ff")), false);
        service.store.save(upload.with(elsewhere)).toCompletableFuture().join();

        cluster.await("the repair fails", () -> cluster.node(0).alarms().contains(UploadDiagnostics.UPLOADS_AT_RISK));
        List<Alarm> alarms = new UploadDiagnostics("node", service).now();
        assertEquals(1, alarms.size(), alarms::toString);
        assertTrue(alarms.get(0).remedy().contains("\"site rejoin\""), alarms::toString);

        cluster.members.former = List.of();
        cluster.await("the file is lost", () -> cluster.node(0).alarms().contains(UploadDiagnostics.UPLOADS_LOST));
    }

    @Test
    void aNodeThatOnlyHasTheWitnessAcceptsUploads() throws Exception {
        label("east", "east", "west", "west");
        setUp(false, 1, 2, 3);
        uploadToFirstNode();
        setUp(true, 1, 2, 3);
        awaitOneCopyInEachSite();
    }

    @Test
    void aTransferDoesNotWaitForASiteThatIsCutOff() throws Exception {
        label("east", "east", "west", "west");
        suspendRepairs();
        cluster.node(2).member.silent = true;
        cluster.node(3).member.silent = true;
        FutureTask<String> upload = new FutureTask<>(() -> cluster.node(0).upload("a", null, CONTENT));
        new Thread(upload).start();
        cluster.await(
                "a request is in flight",
                () -> cluster.node(2).member.requests.get()
                                + cluster.node(3).member.requests.get()
                        > 0);
        setUp(false, 2, 3);
        upload.get(15, TimeUnit.SECONDS);
        assertEquals(2, copiesOn(0, 1));
    }
}
