package org.trestle.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;

/** The newest installed PostgreSQL for tests, on loopback. It refuses to run as root, so root runs it as the user nobody. */
public final class PostgresServer implements AutoCloseable {
    public static final String USER = "trestle";
    public static final String PASSWORD = "pg secret's &?";

    /** Where Debian and {@code .ci/install} put a directory for each major version. */
    private static final List<String> INSTALLATIONS = List.of("/usr/lib/postgresql", "/opt/trestle-test-postgresql");

    private static final String PGBOUNCER = "/usr/sbin/pgbouncer";
    private static final boolean ROOT = System.getProperty("user.name").equals("root");

    private final Path programs;
    private final Path directory;
    private final int port;
    private final LoopbackCertificate certificate;
    private @Nullable Process pooler;
    private int schemas;
    private boolean running;

    /** Creates and starts a server. The test is skipped if PostgreSQL is not installed. */
    public PostgresServer() throws IOException {
        this(null);
    }

    private PostgresServer(@Nullable PostgresServer primary) throws IOException {
        programs = newestPrograms();
        System.out.println("the test uses the PostgreSQL in " + programs);
        // The directory of the test may be closed to other users.
        directory = Files.createTempDirectory(Path.of("/tmp"), "trestle-postgres-");
        Path password = Files.writeString(directory.resolve("password"), PASSWORD);
        certificate = LoopbackCertificate.create(directory.resolve("server.crt"), directory.resolve("server.key"));
        if (ROOT) {
            for (Path path : List.of(directory, password, certificate.key())) {
                Files.setOwner(
                        path,
                        path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
            }
        }
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        if (primary != null) {
            run("pg_basebackup", "-d", primary.connection(), "-D", "data", "-R", "-c", "fast", "--no-sync");
            start();
            return;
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

    private static Path newestPrograms() {
        Optional<File> newest = INSTALLATIONS.stream()
                .map(parent -> new File(parent).listFiles())
                .filter(Objects::nonNull)
                .flatMap(Arrays::stream)
                .filter(version -> version.getName().matches("\\d+") && new File(version, "bin/initdb").exists())
                .max(Comparator.comparingInt(version -> Integer.parseInt(version.getName())));
        assumeTrue(newest.isPresent(), "PostgreSQL is not installed");
        return newest.orElseThrow().toPath().resolve("bin");
    }

    private ProcessBuilder process(String program, Path output, String... arguments) {
        List<String> command = new ArrayList<>(
                ROOT ? List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups") : List.of());
        command.add(programs.resolve(program).toString());
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("PGPASSWORD", PASSWORD);
        return builder;
    }

    private void run(String program, String... arguments) throws IOException {
        Path output = Files.createTempFile(directory, program, ".txt");
        if (process(program, output, arguments).start().onExit().join().exitValue() != 0) {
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
                    "-h 127.0.0.1 -p " + port + " -k " + directory + " -F -B 16MB -l -c ssl_cert_file="
                            + certificate.certificate() + " -c ssl_key_file=" + certificate.key(),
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
        execute("CREATE SCHEMA " + schema);
        return "postgresql://" + address() + "/postgres?currentSchema=" + schema;
    }

    public void execute(String statement) throws IOException {
        run("psql", "-c", statement, connection());
    }

    private String connection() {
        return "postgresql://" + USER + "@" + address() + "/postgres";
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Returns the server's certificate. Clients may connect with or without TLS. */
    public LoopbackCertificate certificate() {
        return certificate;
    }

    /** Starts a copy of this server that follows it by streaming replication. */
    public PostgresServer newStandby() throws IOException {
        return new PostgresServer(this);
    }

    /** Makes this standby the primary. */
    public void promote() throws IOException {
        run("pg_ctl", "-D", "data", "-w", "-t", "120", "promote");
    }

    /** Starts PgBouncer in transaction mode, with one connection to this server for all clients. Returns its address. */
    public String startPooler() throws IOException {
        assumeTrue(Files.isExecutable(Path.of(PGBOUNCER)), "PgBouncer is not installed");
        int poolerPort = SeaweedFs.freePorts(1)[0];
        Files.writeString(directory.resolve("users.txt"), "\"" + USER + "\" \"" + PASSWORD + "\"\n");
        Files.writeString(directory.resolve("pgbouncer.ini"), """
                [databases]
                postgres = host=127.0.0.1 port=%d
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %d
                unix_socket_dir =
                auth_type = scram-sha-256
                auth_file = users.txt
                pool_mode = transaction
                default_pool_size = 1
                """.formatted(port, poolerPort));
        Path log = directory.resolve("pgbouncer.log");
        Process started = process(PGBOUNCER, log, "pgbouncer.ini").start();
        pooler = started;
        while (!Files.readString(log).contains("process up")) {
            if (!started.isAlive()) {
                throw new IOException("PgBouncer did not start:\n" + Files.readString(log));
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
        return "127.0.0.1:" + poolerPort;
    }

    @Override
    public void close() throws IOException {
        if (pooler != null) {
            pooler.destroyForcibly().onExit().join();
        }
        stop();
        DurableFiles.deleteTree(directory);
    }
}
