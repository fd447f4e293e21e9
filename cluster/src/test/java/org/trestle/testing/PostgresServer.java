package org.trestle.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.trestle.cluster.disk.DurableFiles;

/** Debian's PostgreSQL for tests, on loopback. It refuses to run as root, so root runs it as the user nobody. */
public final class PostgresServer implements AutoCloseable {
    public static final String USER = "trestle";
    public static final String PASSWORD = "pg secret's &?";

    private static final boolean ROOT = System.getProperty("user.name").equals("root");

    private final Path programs;
    private final Path directory;
    private final int port;
    private int schemas;
    private boolean running;

    /** Creates and starts a server. The test is skipped if PostgreSQL is not installed. */
    public PostgresServer() throws IOException {
        File[] versions =
                new File("/usr/lib/postgresql").listFiles(version -> new File(version, "bin/initdb").exists());
        assumeTrue(versions != null && versions.length > 0, "PostgreSQL is not installed");
        programs = Objects.requireNonNull(versions)[0].toPath().resolve("bin");
        // The directory of the test may be closed to other users.
        directory = Files.createTempDirectory(Path.of("/tmp"), "trestle-postgres-");
        Path password = Files.writeString(directory.resolve("password"), PASSWORD);
        if (ROOT) {
            for (Path path : List.of(directory, password)) {
                Files.setOwner(
                        path,
                        path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
            }
        }
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        run(
                "initdb",
                "-D",
                "data",
                "-U",
                USER,
                "--pwfile=password",
                "--auth=scram-sha-256",
                "-E",
                "UTF8",
                "--no-locale",
                "--no-sync");
        start();
    }

    private void run(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(
                ROOT ? List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups") : List.of());
        command.add(programs.resolve(program).toString());
        command.addAll(List.of(arguments));
        Path output = Files.createTempFile(directory, program, ".txt");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("PGPASSWORD", PASSWORD);
        if (builder.start().onExit().join().exitValue() != 0) {
            throw new IOException(program + " failed:\n" + Files.readString(output));
        }
    }

    public void start() throws IOException {
        if (!running) {
            run(
                    "pg_ctl",
                    "-D",
                    "data",
                    "-w",
                    "-t",
                    "120",
                    "-o",
                    "-h 127.0.0.1 -p " + port + " -k " + directory + " -F -B 16MB",
                    "start");
            running = true;
        }
    }

    /** Stops the server, and closes the connections of its clients. */
    public void stop() throws IOException {
        if (running) {
            run("pg_ctl", "-D", "data", "-w", "-m", "fast", "stop");
            running = false;
        }
    }

    /** Returns the URL of a new, empty schema. */
    public String newSchema() throws IOException {
        String schema = "test" + ++schemas;
        run(
                "psql",
                "-h",
                "127.0.0.1",
                "-p",
                Integer.toString(port),
                "-U",
                USER,
                "-c",
                "CREATE SCHEMA " + schema,
                "postgres");
        return "postgresql://127.0.0.1:" + port + "/postgres?currentSchema=" + schema;
    }

    @Override
    public void close() throws IOException {
        stop();
        DurableFiles.deleteTree(directory);
    }
}
