package org.trestle.feature.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.feature.support.InMemoryMembers;
import org.trestle.feature.upload.http.UploadRoute;
import org.trestle.net.http.HttpLimits;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.protocol.jid.BareJid;
import org.trestle.store.blob.BlobStore;
import org.trestle.store.blob.DiskBlobStore;

/** Upload services on real HTTP ports and directories. A directory with a switch for outages is the bucket. */
final class UploadCluster implements AutoCloseable {
    static final BareJid ALICE = BareJid.of("alice@example.com");
    static final BareJid BOB = BareJid.of("bob@example.com");

    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final InMemoryMembers members = new InMemoryMembers();
    final List<Node> nodes = new ArrayList<>();
    final DiskBlobStore bucket;
    volatile boolean bucketDown;

    /** One node. */
    final class Node {
        final InMemoryMembers.Member member = members.add();
        final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
        final Path directory;
        final UploadService service;
        final TestHttpServer http;
        volatile long freeBytes = Long.MAX_VALUE;

        private Node(Path directory, HttpLimits limits) throws Exception {
            this.directory = directory;
            service = new UploadService(
                    member,
                    new DiskBlobStore(directory, () -> freeBytes),
                    location -> unreliableBucket(),
                    () -> "",
                    member.clock,
                    metrics);
            http = new TestHttpServer(limits, service.route());
            service.maintenance.start();
        }

        UploadService.Slot slot(BareJid account, String name, long size, @Nullable String type) throws Exception {
            return service.reserve(account, LoginCredential.UNRECORDED, name, size, type)
                    .toCompletableFuture()
                    .get(1, TimeUnit.MINUTES);
        }

        HttpResponse<byte[]> send(String method, String path, byte[] body, String... headers) throws Exception {
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(http.address() + path))
                    .timeout(Duration.ofMinutes(1))
                    .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
            return CLIENT.send(
                    (headers.length == 0 ? request : request.headers(headers)).build(),
                    HttpResponse.BodyHandlers.ofByteArray());
        }

        int put(UploadService.Slot slot, byte[] content) throws Exception {
            return send("PUT", slot.url(), content, "Authorization", slot.authorization())
                    .statusCode();
        }

        HttpResponse<byte[]> get(String path, String... headers) throws Exception {
            return send("GET", path, new byte[0], headers);
        }

        /** Uploads a file of Alice, and returns its path. */
        String upload(String name, @Nullable String type, byte[] content) throws Exception {
            UploadService.Slot slot = slot(ALICE, name, content.length, type);
            assertEquals(201, put(slot, content));
            return slot.url();
        }

        Socket connect() throws IOException {
            return connect(http);
        }

        Socket connect(TestHttpServer server) throws IOException {
            Socket socket = new Socket("127.0.0.1", URI.create(server.address()).getPort());
            socket.setSoTimeout(60_000);
            return socket;
        }

        /** Returns the complete and the incomplete files on this node's disk. */
        List<Path> files() throws IOException {
            List<Path> files = new ArrayList<>();
            for (File group : children(directory.toFile())) {
                children(group).forEach(file -> files.add(file.toPath()));
            }
            return files;
        }

        double transfers() {
            return metrics.get(ResourceBudget.USED_METER)
                    .tag(ResourceBudget.TAG, UploadRoute.FILE_TRANSFERS.id())
                    .gauge()
                    .value();
        }

        List<String> alarms() {
            return new UploadDiagnostics("node", service)
                    .now().stream().map(Alarm::type).toList();
        }
    }

    UploadCluster(Path directory, int size, HttpLimits limits) throws Exception {
        bucket = new DiskBlobStore(directory.resolve("bucket"), () -> Long.MAX_VALUE);
        for (int i = 0; i < size; i++) {
            nodes.add(new Node(directory.resolve("node" + i), limits));
        }
    }

    private static List<File> children(File directory) {
        File[] children = directory.listFiles();
        return children == null ? List.of() : List.of(children);
    }

    private BlobStore unreliableBucket() {
        return (BlobStore) java.lang.reflect.Proxy.newProxyInstance(
                BlobStore.class.getClassLoader(), new Class<?>[] {BlobStore.class}, (proxy, method, arguments) -> {
                    if (bucketDown) {
                        throw new IOException("connection refused");
                    }
                    try {
                        return method.invoke(bucket, arguments);
                    } catch (java.lang.reflect.InvocationTargetException failure) {
                        throw Objects.requireNonNull(failure.getCause());
                    }
                });
    }

    Node node(int index) {
        return nodes.get(index);
    }

    /** Returns the nodes that are up and have a file on their disks. */
    List<Node> holders() throws IOException {
        List<Node> holders = new ArrayList<>();
        for (Node node : nodes) {
            if (node.member.up && !node.files().isEmpty()) {
                holders.add(node);
            }
        }
        return holders;
    }

    int objectsInBucket() throws IOException {
        List<String> names = new ArrayList<>();
        bucket.list(names::add);
        return names.size();
    }

    /** Waits for a condition while maintenance runs. */
    void await(String what, Callable<Boolean> condition) throws Exception {
        members.await(what, Duration.ofSeconds(30), condition);
    }

    static byte[] content(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    @Override
    public void close() {
        for (Node node : nodes) {
            node.http.close();
            node.service.close();
        }
    }
}
