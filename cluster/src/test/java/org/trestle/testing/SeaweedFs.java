package org.trestle.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** An S3 server for tests, on loopback, with one bucket and one pair of keys. */
public final class SeaweedFs implements AutoCloseable {
    public static final String ACCESS_KEY = "TESTACCESSKEY";
    public static final String SECRET_KEY = "test-secret/key+0123456789";

    private static final String BUCKET = "files";

    private final Path directory;
    private final int s3Port;
    private final int tlsPort;
    private final LoopbackCertificate certificate;
    private final Process process;

    /** Starts the server. The test is skipped if {@code weed} is not installed. */
    public SeaweedFs(Path directory) throws IOException {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(":", -1))
                        .anyMatch(each -> Files.isExecutable(Path.of(each, "weed"))),
                "weed (SeaweedFS) is not installed");
        this.directory = Files.createDirectories(directory);
        Path config = Files.writeString(directory.resolve("s3.json"), """
                {"identities": [{"name": "test", "credentials": [{"accessKey": "%s", "secretKey": "%s"}],
                                 "actions": ["Admin", "Read", "Write", "List"]}]}""".formatted(ACCESS_KEY, SECRET_KEY));
        int[] ports = freePorts(9);
        s3Port = ports[6];
        tlsPort = ports[8];
        certificate = LoopbackCertificate.create(directory.resolve("s3.crt"), directory.resolve("s3.key"));
        List<String> command = new ArrayList<>(List.of(
                "weed",
                "server",
                "-dir=" + directory,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-filer",
                "-s3",
                "-s3.config=" + config,
                "-s3.port.iceberg=0",
                "-s3.port.https=" + tlsPort,
                "-s3.cert.file=" + certificate.certificate(),
                "-s3.key.file=" + certificate.key(),
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=64",
                "-volume.max=50",
                "-volume.minFreeSpace=0"));
        List<String> services = List.of("master", "volume", "filer", "s3");
        for (int i = 0; i < services.size(); i++) {
            command.add("-" + services.get(i) + ".port=" + ports[2 * i]);
            command.add("-" + services.get(i) + ".port.grpc=" + ports[2 * i + 1]);
        }
        process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        createBucket(ports[0], ports[4]);
    }

    static int[] freePorts(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        }
        int[] ports = sockets.stream().mapToInt(ServerSocket::getLocalPort).toArray();
        for (ServerSocket socket : sockets) {
            socket.close();
        }
        return ports;
    }

    /** Waits for the server. A bucket is a directory of its filer, which creates directories for the files in them. */
    private void createBucket(int masterPort, int filerPort) throws IOException {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (status("PUT", "http://127.0.0.1:" + filerPort + "/buckets/" + BUCKET + "/README") != 201
                || status("GET", url()) != 403
                // A new master creates no volumes for about 15 s, and writes that wait for one can time out.
                || status("GET", "http://127.0.0.1:" + masterPort + "/dir/assign?collection=" + BUCKET) != 200) {
            if (!process.isAlive() || System.nanoTime() > end) {
                close();
                throw new IOException("SeaweedFS did not start:\n" + Files.readString(directory.resolve("log")));
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        }
    }

    private static int status(String method, String url) {
        try {
            java.net.HttpURLConnection connection =
                    (java.net.HttpURLConnection) URI.create(url).toURL().openConnection();
            connection.setRequestMethod(method);
            connection.setReadTimeout(30_000);
            if (method.equals("PUT")) {
                connection.setDoOutput(true);
                connection.getOutputStream().write('x');
            }
            return connection.getResponseCode();
        } catch (IOException notListening) {
            return 0;
        }
    }

    /** Returns the URL of the bucket. */
    public String url() {
        return "http://127.0.0.1:" + s3Port + "/" + BUCKET;
    }

    /** Returns the URL of the bucket over TLS. */
    public String tlsUrl() {
        return "https://127.0.0.1:" + tlsPort + "/" + BUCKET;
    }

    public LoopbackCertificate certificate() {
        return certificate;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
