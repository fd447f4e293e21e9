package org.trestle.feature.upload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.upload.UploadCluster.ALICE;
import static org.trestle.feature.upload.UploadCluster.content;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.net.http.HttpLimits;
import org.trestle.operations.store.MemberRemovalGuard;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.S3CredentialSource;
import org.trestle.store.blob.S3Location;
import org.trestle.store.replica.StoreLimits;

/** Tests where the copies of a file are after failures of nodes, disks and the bucket. */
@Tag("slow")
final class UploadReplicationTest {
    private static final byte[] CONTENT = content(700_000);
    private static final S3Location LOCATION =
            S3Location.of("https://s3.example.com/files", null, false, "").withKeys("key", "secret", "");

    private UploadCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new UploadCluster(directory, 3, HttpLimits.DEFAULT);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void assertServedEverywhere(String path) throws Exception {
        for (UploadCluster.Node node : cluster.nodes) {
            if (node.member.up) {
                assertArrayEquals(CONTENT, node.get(path).body());
                assertArrayEquals(
                        Arrays.copyOfRange(CONTENT, 300_000, 700_000),
                        node.get(path, "Range", "bytes=300000-").body());
            }
        }
    }

    private UploadRecord.Stored onlyFile() {
        return Objects.requireNonNull(
                cluster.node(0).service.store.all().findFirst().orElseThrow().stored());
    }

    private void useBucket(boolean enabled) {
        cluster.node(0).service.settings.save(new UploadSettingsStore.Bucket(LOCATION, enabled));
    }

    @Test
    void aFileSurvivesItsNodeAndGetsANewCopy() throws Exception {
        UploadService.Slot slot = cluster.node(0).slot(ALICE, "a", CONTENT.length, null);
        assertEquals(201, cluster.node(1).put(slot, CONTENT));
        assertEquals(2, cluster.holders().size());
        assertServedEverywhere(slot.url());

        cluster.node(1).member.up = false;
        assertServedEverywhere(slot.url());
        cluster.await(
                "both other nodes hold it",
                () -> !onlyFile().holders().contains(cluster.node(1).member.self()));
        assertEquals(2, cluster.holders().size());

        cluster.node(1).member.up = true;
        cluster.await(
                "the surplus copy is deleted", () -> cluster.node(1).files().isEmpty());
        assertServedEverywhere(slot.url());
    }

    @Test
    void aClockJumpOnTheLeaderExpiresNoFileEarly() throws Exception {
        String path = cluster.node(1).upload("a", null, CONTENT);
        cluster.node(1).slot(ALICE, "unused", 1, null);
        cluster.node(0).member.clock.setOffset(Duration.ofDays(365));

        cluster.await(
                "the slot expires", () -> cluster.node(1).service.store.all().count() < 2);
        assertArrayEquals(CONTENT, cluster.node(1).get(path).body());
    }

    @Test
    void aFileOnAStalledDiskGetsANewCopy() throws Exception {
        cluster.node(1).upload("a", null, CONTENT);
        cluster.node(1).member.diskStalled = true;
        cluster.node(1).member.up = false;
        cluster.await("both other nodes hold it", () -> cluster.holders().size() == 2);
    }

    @Test
    void anUploadFailsUnlessASecondNodeStoresIt() throws Exception {
        cluster.node(1).member.up = false;
        cluster.node(2).freeBytes = 0;
        UploadService.Slot slot = cluster.node(0).slot(ALICE, "a", CONTENT.length, null);
        assertEquals(503, cluster.node(0).put(slot, CONTENT));
        assertEquals(404, cluster.node(0).get(slot.url()).statusCode());
        assertEquals(List.of(), cluster.holders());
        cluster.node(1).member.up = true;
        assertEquals(201, cluster.node(0).put(slot, CONTENT));
    }

    @Test
    void aMemberWithTheOnlyCopyCannotBeRemovedUntilAnotherHasOne() throws Exception {
        UploadCluster.Node node = cluster.node(0);
        node.upload("a", null, CONTENT);
        cluster.nodes.forEach(each -> each.member.suspendsRepairs = true);
        UploadRecord upload = node.service.store.all().findFirst().orElseThrow();
        node.service.store.save(upload.with(onlyFile()
                .at(List.of(node.member.self(), new NodeId("f".repeat(16))), false)));
        CompletionStage<Void> removal = new MemberRemovalGuard(null, node.member, null, node.service::soleCopies)
                .remove(node.member.self(), false, step -> {});
        assertTrue(FailureCauses.describe(assertThrows(
                        ExecutionException.class,
                        () -> removal.toCompletableFuture().get()))
                .contains("only copy of 1 uploaded file"));
        cluster.nodes.forEach(each -> each.member.suspendsRepairs = false);
        cluster.await("another member has a copy", () -> node.service.soleCopies(node.member.self()) == 0);
    }

    @Test
    void theScrubRepairsACopyThatNobodyDownloads() throws Exception {
        cluster.node(0).upload("a", null, CONTENT);
        Path copy = cluster.node(0).files().get(0);
        byte[] damaged = CONTENT.clone();
        damaged[damaged.length / 2] ^= 1;
        Files.write(copy, damaged);

        cluster.members.await(
                "the copy is repaired", Duration.ofHours(1), () -> Arrays.equals(CONTENT, Files.readAllBytes(copy)));
    }

    @Test
    void aDamagedCopyDoesNotCountWhenAMemberLeaves() throws Exception {
        cluster.node(0).upload("a", null, CONTENT);
        cluster.nodes.forEach(each -> each.member.suspendsRepairs = true);
        UploadService first = cluster.node(0).service;
        NodeId second = cluster.holders().get(1).member.self();
        assertEquals(List.of(0L, 0), List.of(first.soleCopies(second), first.countDamagedCopies()));

        Files.write(cluster.node(0).files().get(0), new byte[CONTENT.length]);

        assertEquals(1, first.countDamagedCopies());
        assertEquals(1, cluster.holders().get(1).service.soleCopies(second));
    }

    @Test
    void theDoctorSuspectsAnIpAddressInTheLinksUntilAFileArrives() throws Exception {
        UploadCluster.Node node = cluster.node(0);
        UploadService.Slot slot = node.slot(ALICE, "a", CONTENT.length, null);
        Predicate<String> isReportedFor = origin -> {
            node.service.settings.save(UploadPolicy.DEFAULT.withUrl(origin));
            return new UploadDiagnostics("node", node.service)
                    .findings()
                    .toString()
                    .contains("the upload links contain an IP address");
        };
        assertTrue(isReportedFor.test("https://192.0.2.1:8443"));
        assertTrue(isReportedFor.test("https://[2001:db8::1]"));
        assertFalse(isReportedFor.test("https://files.example.com"));
        assertEquals(201, node.put(slot, CONTENT));
        assertFalse(isReportedFor.test("https://192.0.2.1:8443"));
    }

    @Test
    void aDeletedCopyIsRestored() throws Exception {
        String path = cluster.node(0).upload("a", null, CONTENT);
        Path copy = cluster.node(0).files().get(0);
        Files.delete(copy);
        assertServedEverywhere(path);
        cluster.await("the copy is back", () -> Files.exists(copy));
        assertArrayEquals(CONTENT, Files.readAllBytes(copy));
    }

    @Test
    void aDamagedCopyIsNeverServedCompletelyAndIsReplaced() throws Exception {
        String path = cluster.node(0).upload("a", null, CONTENT);
        Path copy = cluster.node(0).files().get(0);
        Files.write(copy, new byte[CONTENT.length]);
        assertThrows(IOException.class, () -> cluster.node(0).get(path));
        cluster.await("the copy is replaced", () -> Arrays.equals(CONTENT, Files.readAllBytes(copy)));
        assertServedEverywhere(path);
    }

    @Test
    void aDamagedCopyIsReplacedWhenANodeWithoutACopyDetectsIt() throws Exception {
        String path = cluster.node(0).upload("a", null, CONTENT);
        List<UploadCluster.Node> holders = cluster.holders();
        UploadCluster.Node reader = cluster.nodes.stream()
                .filter(node -> !holders.contains(node))
                .findFirst()
                .orElseThrow();
        // Both copies are damaged during the download, because the reader may choose either holder.
        cluster.nodes.forEach(node -> node.member.suspendsRepairs = true);
        Path damaged = holders.get(0).files().get(0);
        Path intact = holders.get(1).files().get(0);
        Files.write(damaged, new byte[CONTENT.length]);
        Files.write(intact, new byte[CONTENT.length]);
        assertThrows(IOException.class, () -> reader.get(path));
        Files.write(intact, CONTENT);
        cluster.nodes.forEach(node -> node.member.suspendsRepairs = false);
        cluster.await("the copy is replaced", () -> Arrays.equals(CONTENT, Files.readAllBytes(damaged)));
        assertServedEverywhere(path);
    }

    @Test
    void aFileWithoutAnyCopyRaisesAnAlarm() throws Exception {
        String path = cluster.node(0).upload("a", null, CONTENT);
        cluster.nodes.forEach(node -> node.member.suspendsRepairs = true);
        for (UploadCluster.Node holder : cluster.holders()) {
            Files.delete(holder.files().get(0));
        }
        cluster.nodes.forEach(node -> node.member.suspendsRepairs = false);
        assertEquals(503, cluster.node(0).get(path).statusCode());
        cluster.await(
                "the alarm is raised", () -> cluster.node(0).alarms().contains(UploadDiagnostics.UPLOADS_AT_RISK));
    }

    @Test
    void orphansAreRemovedOnlyAfterTheGracePeriod() throws Exception {
        UploadCluster.Node node = cluster.node(0);
        String path = node.upload("a", null, CONTENT);
        String orphan = node.member.self() + "-" + "a".repeat(32) + "-00000000";
        node.service.contents.disk().put(orphan, 1, new ByteArrayInputStream(new byte[1]));
        Instant created = cluster.members.now();
        cluster.members.await(
                "the orphan is deleted",
                Duration.ofMinutes(10),
                () -> node.files().size() == 1);
        assertFalse(cluster.members.now().isBefore(created.plus(Duration.ofHours(1))));
        assertServedEverywhere(path);
    }

    @Test
    void filesMoveToTheBucketAndBackUnderTheSameUrl() throws Exception {
        String path = cluster.node(0).upload("a", null, CONTENT);
        useBucket(true);
        cluster.await(
                "the file has moved",
                () -> onlyFile().inS3() && cluster.holders().isEmpty());
        assertServedEverywhere(path);

        useBucket(false);
        cluster.await("the file has moved back", () -> cluster.objectsInBucket() == 0);
        assertTrue(cluster.holders().size() >= 2);
        assertServedEverywhere(path);
    }

    @Test
    void duringAnOutageOfTheBucketUploadsStayOnTheDisks() throws Exception {
        useBucket(true);
        String before = cluster.node(0).upload("a", null, CONTENT);
        assertEquals(List.of(), cluster.holders());
        cluster.bucketDown = true;
        String during = cluster.node(1).upload("b", null, CONTENT);
        assertEquals(2, cluster.holders().size());
        assertEquals(503, cluster.node(0).get(before).statusCode());
        assertServedEverywhere(during);
        cluster.await("the alarm is raised", () -> cluster.node(2).alarms().contains(UploadDiagnostics.S3_UNAVAILABLE));

        cluster.bucketDown = false;
        cluster.await(
                "the file has moved",
                () -> cluster.holders().isEmpty() && cluster.node(2).alarms().isEmpty());
        assertServedEverywhere(before);
        assertServedEverywhere(during);

        UploadStore store = cluster.node(0).service.store;
        store.delete(store.all().toList());
        cluster.await("the objects are deleted", () -> cluster.objectsInBucket() == 0);
    }

    @Test
    void aRestoredClusterDeletesFromTheBucketOnlyAfterEnablingItAgain() throws Exception {
        useBucket(true);
        cluster.node(0).upload("a", null, CONTENT);
        UploadService service = cluster.node(0).service;
        cluster.await("the owners are recorded", () -> !service.settings.ownsBucket(List.of()));
        cluster.members.tables.commit(Change.of()
                .put("upload-bucket", "owners", "[ffffffffffffffff]".getBytes(UTF_8))
                .build());
        service.store.delete(service.store.all().toList());
        Instant later = cluster.members.now().plus(Duration.ofDays(3));
        cluster.members.await(
                "several scans have run",
                Duration.ofHours(3),
                () -> cluster.members.now().isAfter(later));
        assertEquals(1, cluster.objectsInBucket());
        useBucket(true);
        cluster.members.await("the object is deleted", Duration.ofHours(6), () -> cluster.objectsInBucket() == 0);
    }

    /** Returns a request for {@code xmpp upload s3}. The test's bucket is a directory, whatever the URL names. */
    private static ConsoleRequest request(String url, boolean force) {
        return new ConsoleRequest(
                List.of(url),
                force ? Map.of("--credentials", "file", "--force", "") : Map.of("--credentials", "file"),
                null,
                true,
                null);
    }

    private static void assertRefused(String loss, Executable command) {
        String message =
                String.valueOf(assertThrows(ConsoleException.class, command).getMessage());
        assertTrue(message.contains(loss) && message.endsWith("--force"), message);
    }

    @Test
    void commandsThatWouldLoseFilesInTheBucketNeedForce() throws Exception {
        UploadService service = cluster.node(0).service;
        BucketCommands commands = new BucketCommands(service);
        useBucket(true);
        cluster.node(0).upload("a", null, CONTENT);
        commands.enable(request("https://s3.example.com/copy", false));
        assertEquals(
                S3CredentialSource.FILE, service.settings.bucket().location().source());

        cluster.await("the owners are recorded", () -> !service.settings.ownsBucket(List.of()));
        cluster.members.tables.commit(Change.of()
                .put("upload-bucket", "owners", "[ffffffffffffffff]".getBytes(UTF_8))
                .build());
        assertRefused("was restored from", () -> commands.enable(request("https://s3.example.com/copy", false)));

        cluster.bucket.delete(onlyFile().blob());
        assertRefused("1 uploaded file that", () -> commands.enable(request("https://s3.example.com/empty", false)));
        assertEquals(
                "https://s3.example.com/copy/",
                service.settings.bucket().location().url());
        commands.enable(request("https://s3.example.com/empty", true));

        useBucket(false);
        assertRefused("1 uploaded file that only the bucket holds", () -> commands.remove(request("", false)));
        commands.remove(request("", true));
        assertEquals(List.of(), service.store.all().toList());
    }

    @Test
    void theBucketKeepsTheObjectsOfAnotherCluster() throws Exception {
        String foreign = "f".repeat(16) + "-" + "a".repeat(32) + "-00000000";
        String own = cluster.node(1).member.self() + "-" + "b".repeat(32) + "-00000000";
        for (String name : List.of(foreign, own)) {
            cluster.bucket.put(name, 1, new ByteArrayInputStream(new byte[1]));
        }
        useBucket(true);
        cluster.members.await("the orphan is deleted", Duration.ofHours(6), () -> cluster.bucket.size(own) < 0);
        assertEquals(1, cluster.bucket.size(foreign));
    }

    @Test
    void filesFollowTheRetentionOfMessagesUnlessTheyHaveTheirOwn() throws Exception {
        UploadService service = cluster.node(0).service;
        UploadCommands commands = new UploadCommands(service, new UploadDiagnostics("node", service));
        commands.limits(new ConsoleRequest(List.of(), Map.of("--file", "1MiB"), null, true, null));
        String path = cluster.node(0).upload("a", null, CONTENT);
        cluster.members.advance(Duration.ofDays(400));
        assertEquals(200, cluster.node(0).get(path).statusCode());

        commands.limits(new ConsoleRequest(List.of(), Map.of("--days", "500"), null, true, null));
        new StoreLimits(7, 1, 1, 0, 0)
                .save(service.cluster.tables())
                .toCompletableFuture()
                .join();
        assertEquals(200, cluster.node(0).get(path).statusCode());
        assertRefused(
                "delete 1 uploaded file (",
                () -> commands.limits(new ConsoleRequest(List.of(), Map.of("--days", "default"), null, true, null)));

        commands.limits(new ConsoleRequest(List.of(), Map.of("--days", "default", "--force", ""), null, true, null));
        assertEquals(Duration.ofDays(7), service.settings.policy().retention());
        cluster.await("the file is deleted", () -> service.store.all().findAny().isEmpty());
    }

    @Test
    void aShorterRetentionNeedsForceIfItDeletesFiles() throws Exception {
        UploadService service = cluster.node(0).service;
        UploadCommands commands = new UploadCommands(service, new UploadDiagnostics("node", service));
        cluster.node(0).upload("a", null, CONTENT);
        cluster.members.advance(Duration.ofDays(3));

        commands.limits(new ConsoleRequest(List.of(), Map.of("--days", "4"), null, true, null));
        assertRefused(
                "delete 1 uploaded file (",
                () -> commands.limits(new ConsoleRequest(List.of(), Map.of("--days", "2"), null, true, null)));
        assertEquals(Duration.ofDays(4), service.settings.policy().retention());

        commands.limits(new ConsoleRequest(List.of(), Map.of("--days", "2", "--force", ""), null, true, null));
        cluster.await("the file is deleted", () -> service.store.all().findAny().isEmpty());
    }
}
