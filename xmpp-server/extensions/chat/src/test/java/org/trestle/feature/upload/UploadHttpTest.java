package org.trestle.feature.upload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.upload.UploadCluster.ALICE;
import static org.trestle.feature.upload.UploadCluster.BOB;
import static org.trestle.feature.upload.UploadCluster.content;

import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.upload.catalog.SlotIssuer;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.net.http.HttpLimits;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;

/** Tests slots, quotas and the HTTP behavior of uploads on one node. */
@Tag("slow")
final class UploadHttpTest {
    @TempDir
    Path directory;

    private UploadCluster cluster;
    private UploadCluster.Node node;

    @BeforeEach
    void start() throws Exception {
        cluster = new UploadCluster(directory, 1, HttpLimits.DEFAULT);
        node = cluster.node(0);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static String header(HttpResponse<?> response, String name) {
        return response.headers().firstValue(name).orElse("");
    }

    private static byte[] putHead(UploadService.Slot slot, long size, String more) {
        return ("PUT " + slot.url() + " HTTP/1.1\r\nHost: a\r\nAuthorization: " + slot.authorization()
                        + "\r\nContent-Length: " + size + "\r\n" + more + "\r\n")
                .getBytes(UTF_8);
    }

    private static String statusLine(Socket socket) throws IOException {
        return new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), UTF_8);
    }

    @Test
    void aSlotEndsWithItsCredentialAndAStoredFileStays() throws Exception {
        CredentialRevocations revocations = new CredentialRevocations(node.member.tables());
        String alice = UploadCluster.ALICE.toString();
        List<UploadService.Slot> slots = new ArrayList<>();
        for (String device : List.of("phone", "phone", "phone", "desk")) {
            slots.add(node.service
                    .reserve(UploadCluster.ALICE, revocations.issue(alice, device), "a", 2, null)
                    .toCompletableFuture()
                    .join());
        }
        assertEquals(201, node.put(slots.get(0), content(2)));
        try (Socket begun = node.connect()) {
            begun.getOutputStream().write(putHead(slots.get(1), 2, "Expect: 100-continue\r\n"));
            assertEquals(
                    "HTTP/1.1 100 Continue\r\n\r\n",
                    new String(begun.getInputStream().readNBytes(25), UTF_8));
            revocations.revoke(alice, List.of("phone")).toCompletableFuture().join();
            begun.getOutputStream().write(content(2));
            assertEquals("HTTP/1.1 409", statusLine(begun));
        }
        assertEquals(404, node.put(slots.get(2), content(2)));
        assertEquals(201, node.put(slots.get(3), content(2)));
        assertEquals(200, node.get(slots.get(0).url()).statusCode());
    }

    @Test
    void aSlotEndsWhenAllLoginsAreRevoked() throws Exception {
        Tables tables = node.member.tables();
        CredentialRevocations revocations = new CredentialRevocations(tables);
        String alice = UploadCluster.ALICE.toString();

        UploadService.Slot slot = node.service
                .reserve(UploadCluster.ALICE, revocations.issue(alice, "phone"), "a", 2, null)
                .toCompletableFuture()
                .join();
        revocations.revoke(alice, null).toCompletableFuture().join();
        assertEquals(404, node.put(slot, content(2)));
    }

    @Test
    void servesFilesOfSizesAroundThePieceSizeUncompressed() throws Exception {
        for (int size : new int[] {1, 65_535, 65_536, 65_537, 3_000_000}) {
            HttpResponse<byte[]> response =
                    node.get(node.upload("a.txt", "text/plain", content(size)), "Accept-Encoding", "gzip");
            assertArrayEquals(content(size), response.body());
            assertEquals("", header(response, "Content-Encoding"));
        }
    }

    @Test
    void aDownloadEndsItsConnection() throws Exception {
        String path = node.upload("a.txt", "text/plain", "the content".getBytes(UTF_8));
        try (Socket socket = node.connect()) {
            socket.getOutputStream().write(("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n").getBytes(UTF_8));
            String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
            assertTrue(response.contains("connection: close\r\n") && response.endsWith("the content"), response);
        }
    }

    @Test
    void supportsHeadRangesAndValidators() throws Exception {
        byte[] content = content(200_000);
        String path = node.upload("a.mp4", "video/mp4", content);
        HttpResponse<byte[]> head = node.send("HEAD", path, new byte[0], "Accept-Encoding", "gzip");
        assertEquals(
                List.of("200000", "video/mp4", 0),
                List.of(header(head, "Content-Length"), header(head, "Content-Type"), head.body().length));

        HttpResponse<byte[]> part = node.get(path, "Range", "bytes=70000-150000");
        assertEquals(
                List.of(206, "bytes 70000-150000/200000"), List.of(part.statusCode(), header(part, "Content-Range")));
        assertArrayEquals(Arrays.copyOfRange(content, 70_000, 150_001), part.body());
        assertArrayEquals(
                Arrays.copyOf(content, 10), node.get(path, "Range", "bytes=0-9").body());
        assertArrayEquals(
                Arrays.copyOfRange(content, 199_990, 200_000),
                node.get(path, "Range", "bytes=-10").body());
        assertArrayEquals(
                content, node.get(path, "Range", "bytes=0-" + "9".repeat(30)).body());
        assertEquals(416, node.get(path, "Range", "bytes=200000-").statusCode());
        for (String ignored : List.of("bytes=5-1", "bytes=-", "bytes=0-1,5-6", "lines=1-2")) {
            assertEquals(200, node.get(path, "Range", ignored).statusCode(), ignored);
        }
        assertEquals(
                200,
                node.get(path, "Range", "bytes=1-", "If-Range", "\"other\"").statusCode());
        assertEquals(304, node.get(path, "If-None-Match", header(head, "ETag")).statusCode());
        cluster.await("all transfers have ended", () -> node.transfers() == 0);
    }

    @Test
    void everyNameGivesAWorkingUrl() throws Exception {
        List<String> names = new ArrayList<>(List.of(
                "très cool + 100%.jpg",
                "../../etc/passwd", "..", "a\\b?c#d\"e;\r\n", "\u202egpj.exe", "😀".repeat(200) + ".png"));
        Random random = new Random(363);
        for (int i = 0; i < 30; i++) {
            names.add(random.ints(1 + random.nextInt(300), 1, i % 2 == 0 ? 128 : 0x10000)
                    .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                    .toString());
        }
        for (String name : names) {
            String path = node.upload(name, null, content(3));
            assertTrue(path.matches("/upload/[0-9a-f]{32}/[\\w.%-]{1,765}"), path);
            assertArrayEquals(content(3), node.get(path).body(), path);
            assertEquals(404, node.get(path + ".exe").statusCode());
        }
        assertTrue(node.upload(names.get(0), null, content(3)).endsWith("/tr%C3%A8s%20cool%20%2B%20100%25.jpg"));
        assertTrue(node.upload(names.get(5), null, content(3)).endsWith("%80.png"));
    }

    @Test
    void neverServesContentAsAPageOrAScript() throws Exception {
        for (String type : List.of(
                "text/html",
                "TEXT/HTML; charset=utf-8",
                "image/svg+xml",
                "application/xhtml+xml",
                "text/javascript",
                "text/css",
                "text/xml",
                "video/x+xml",
                "application/vnd.a+xml",
                "application/wasm",
                "image/png, text/html",
                "image/png\r\nX: y",
                "multipart/x-mixed-replace")) {
            HttpResponse<byte[]> response =
                    node.get(node.upload("a.html", type, "<script>alert(1)</script>".getBytes(UTF_8)));
            assertEquals("application/octet-stream", header(response, "Content-Type"), type);
            assertTrue(header(response, "Content-Disposition").startsWith("attachment;"), type);
            assertEquals("nosniff", header(response, "X-Content-Type-Options"));
            assertTrue(header(response, "Content-Security-Policy").matches("default-src 'none';.* sandbox"));
        }
    }

    @Test
    void admitsBrowsersOfOtherOrigins() throws Exception {
        UploadService.Slot slot = node.slot(ALICE, "a", 1, null);
        HttpResponse<byte[]> preflight =
                node.send("OPTIONS", slot.url(), new byte[0], "Origin", "https://chat.example");
        assertTrue(header(preflight, "Access-Control-Allow-Methods").contains("PUT"));
        assertTrue(header(preflight, "Access-Control-Allow-Headers").contains("Authorization"));
        for (HttpResponse<byte[]> response : List.of(
                preflight,
                node.get(slot.url()),
                node.send("PUT", slot.url(), content(1), "Authorization", slot.authorization()),
                node.get(slot.url()))) {
            assertEquals("*", header(response, "Access-Control-Allow-Origin"));
        }
    }

    @Test
    void acceptsASlotOnceWithItsTokenAndItsSize() throws Exception {
        UploadService.Slot slot = node.slot(ALICE, "a", 10, null);
        assertEquals(403, node.send("PUT", slot.url(), content(10)).statusCode());
        assertEquals(
                403,
                node.put(
                        new UploadService.Slot(
                                slot.url(), node.slot(ALICE, "a", 10, null).authorization()),
                        content(10)));
        assertEquals(413, node.put(slot, content(11)));
        assertEquals(400, node.put(slot, content(9)));
        assertEquals(404, node.get(slot.url()).statusCode());
        assertEquals(201, node.put(slot, content(10)));
        assertEquals(409, node.put(slot, new byte[10]));
        assertArrayEquals(content(10), node.get(slot.url()).body());
    }

    @Test
    void ofTwoOverlappingUploadsToOneSlotOnlyTheFirstToFinishCounts() throws Exception {
        UploadService.Slot slot = node.slot(ALICE, "a", 10, null);
        try (Socket late = node.connect()) {
            late.getOutputStream().write(putHead(slot, 10, "Expect: 100-continue\r\n"));
            assertEquals("HTTP/1.1 100", statusLine(late));
            assertEquals(201, node.put(slot, content(10)));
            late.getOutputStream().write(new byte[10]);
            assertTrue(new String(late.getInputStream().readAllBytes(), UTF_8).contains("HTTP/1.1 409"));
        }
        assertArrayEquals(content(10), node.get(slot.url()).body());
    }

    @Test
    void anInterruptedUploadLeavesNothingAndCanBeRepeated() throws Exception {
        UploadService.Slot slot = node.slot(ALICE, "a", 500_000, null);
        try (Socket socket = node.connect()) {
            socket.getOutputStream().write(putHead(slot, 500_000, ""));
            socket.getOutputStream().write(new byte[200_000]);
            cluster.members.await(
                    "the first pieces are on disk",
                    Duration.ZERO,
                    () -> !node.files().isEmpty());
        }
        cluster.members.await(
                "the pieces are deleted", Duration.ZERO, () -> node.files().isEmpty() && node.transfers() == 0);
        assertEquals(201, node.put(slot, content(500_000)));
    }

    @Test
    void aSlowUploadOutlivesItsSlot() throws Exception {
        int piece = 100_000;
        UploadService.Slot slot = node.slot(ALICE, "a", 4L * piece, null);
        try (Socket socket = node.connect()) {
            socket.getOutputStream().write(putHead(slot, 4L * piece, ""));
            socket.getOutputStream().write(new byte[piece]);
            cluster.members.await(
                    "the upload has begun", Duration.ZERO, () -> !node.files().isEmpty());
            for (int i = 0; i < 2; i++) {
                cluster.members.advance(Duration.ofMinutes(7));
                socket.getOutputStream().write(new byte[piece]);
                Instant extended = cluster.members.now().plus(SlotIssuer.SLOT_LIFETIME);
                cluster.members.await(
                        "the slot is extended",
                        Duration.ZERO,
                        () -> node.service
                                .store
                                .all()
                                .allMatch(each ->
                                        each.expiry(UploadPolicy.DEFAULT).equals(extended)));
            }
            socket.getOutputStream().write(new byte[piece]);
            assertEquals("HTTP/1.1 201", statusLine(socket));
        }
    }

    @Test
    void stalledClientsAreNotBufferedForAndAreDisconnected() throws Exception {
        int size = 40 << 20;
        HttpLimits limits =
                new HttpLimits(100, 100, 8192, 16_384, 1 << 20, Duration.ofSeconds(20), Duration.ofSeconds(2));
        // The file is uploaded through the node's usual port, where a pause of this process is not a timeout.
        String path = node.upload("a", null, new byte[size]);
        UploadService.Slot slot = node.slot(ALICE, "b", 10, null);
        try (TestHttpServer impatient = new TestHttpServer(limits, node.service.route());
                Socket reader = node.connect(impatient);
                Socket writer = node.connect(impatient)) {
            reader.getOutputStream().write(("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n").getBytes(UTF_8));
            assertEquals("HTTP/1.1 200", statusLine(reader));
            writer.getOutputStream().write(putHead(slot, 10, ""));
            assertEquals("HTTP/1.1 408", statusLine(writer));
            cluster.await("both transfers have ended", () -> node.transfers() == 0);
            double sentBytes = node.metrics
                    .get("upload.transferred")
                    .tag("direction", "out")
                    .counter()
                    .count();
            assertTrue(sentBytes < size / 2.0);
        }
    }

    @Test
    void enforcesQuotasAndFreesThemAsSlotsAndFilesExpire() throws Exception {
        node.service.settings.save(new UploadPolicy(true, "", 1000, 2000, 3000, Duration.ofDays(1), false));
        String path = node.upload("a", null, content(1000));
        UploadService.Slot unused = node.slot(ALICE, "b", 1000, null);
        StanzaError own = refusal(ALICE);
        assertEquals(StanzaError.Type.WAIT, own.type());
        assertEquals(
                "2026-01-01T00:10:00Z",
                Objects.requireNonNull(own.application()).attribute("stamp"));
        node.slot(BOB, "c", 1000, null);
        assertTrue(String.valueOf(refusal(BOB).text()).contains("storage for uploads is full"));

        cluster.members.advance(Duration.ofMinutes(11));
        assertEquals(404, node.put(unused, content(1000)));
        cluster.await(
                "the unused slots are deleted",
                () -> node.service.store.totals().bytes() == 1000);
        assertEquals(200, node.get(path).statusCode());
        cluster.members.advance(Duration.ofDays(1));
        assertEquals(404, node.get(path).statusCode());
        cluster.await(
                "the file is deleted",
                () -> node.service.store.totals().bytes() == 0 && node.files().isEmpty());
    }

    private StanzaError refusal(BareJid account) {
        Throwable failure = assertThrows(ExecutionException.class, () -> node.slot(account, "x", 1, null));
        return ((StanzaErrorException) FailureCauses.cause(failure)).error();
    }

    @Test
    void aFullDiskRefusesUploadsRaisesAnAlarmAndStillServes() throws Exception {
        String path = node.upload("a", null, content(10));
        node.freeBytes = 5;
        UploadService.Slot slot = node.slot(ALICE, "b", 10, null);
        assertEquals(507, node.put(slot, content(10)));
        cluster.await("the alarm is raised", () -> node.alarms().equals(List.of(UploadDiagnostics.UPLOAD_DISK_FULL)));
        assertEquals(200, node.get(path).statusCode());
        node.freeBytes = Long.MAX_VALUE;
        cluster.await("the alarm clears", () -> node.alarms().isEmpty());
    }
}
