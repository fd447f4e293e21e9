package org.trestle.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** A MinIO server for tests, on loopback with TLS, with one bucket and one pair of keys. */
public final class Minio implements AutoCloseable {
    public static final String ACCESS_KEY = SeaweedFs.ACCESS_KEY;
    public static final String SECRET_KEY = SeaweedFs.SECRET_KEY;

    private final LoopbackCertificate certificate;
    private final int port;
    private final Process process;

    /** Starts the server. The test is skipped if {@code minio} is not installed. */
    public Minio(Path directory) throws IOException {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(":", -1))
                        .anyMatch(each -> Files.isExecutable(Path.of(each, "minio"))),
                "minio is not installed");
        Path objects = directory.resolve("objects");
        Files.createDirectories(objects.resolve("files"));
        Path certificates = directory.resolve("certificates");
        certificate =
                LoopbackCertificate.create(certificates.resolve("public.crt"), certificates.resolve("private.key"));
        port = SeaweedFs.freePorts(1)[0];
        Path log = directory.resolve("log");
        ProcessBuilder builder = new ProcessBuilder(
                        "minio",
                        "server",
                        "--certs-dir=" + certificates,
                        "--address=127.0.0.1:" + port,
                        objects.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        directory.toString(),
                        "MINIO_ROOT_USER",
                        ACCESS_KEY,
                        "MINIO_ROOT_PASSWORD",
                        SECRET_KEY,
                        // Without this, the server contacts its maker.
                        "MINIO_UPDATE",
                        "off",
                        "MINIO_BROWSER",
                        "off"));
        process = builder.start();
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (!Files.readString(log).contains("API: https://")) {
            if (!process.isAlive() || System.nanoTime() > end) {
                close();
                throw new IOException("MinIO did not start:\n" + Files.readString(log));
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
        }
    }

    /** Returns the URL of the bucket. */
    public String url() {
        return "https://127.0.0.1:" + port + "/files";
    }

    public LoopbackCertificate certificate() {
        return certificate;
    }

    /** Sends a signal such as STOP to the server. */
    public void signal(String name) throws IOException {
        new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                .start()
                .onExit()
                .join();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
