package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Shell;

/** Debian's Samba as the domain controller of a new Active Directory domain. Its LDAP ports are fixed, so it has its own loopback address. */
final class SambaDomainController implements AutoCloseable {
    static final String BASE = "DC=corp,DC=test";
    static final String SERVICE_DN = "trestle@corp.test";
    static final String SERVICE_PASSWORD = "Service-pw-1";
    private static final String ADDRESS = "127.0.0.89";
    static final String URL = "ldaps://" + ADDRESS;

    private final Path directory;
    private final Path config;
    private final Process process;

    SambaDomainController(Path directory) throws Exception {
        this.directory = directory;
        // Provisioning fills in this file. It must exist, so that the host's configuration is not read.
        this.config = Files.createFile(
                Files.createDirectories(directory.resolve("dc/etc")).resolve("smb.conf"));
        Path key = directory.resolve("dc.key");
        Shell.run(
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-days",
                "2",
                "-subj",
                "/CN=dc1",
                "-addext",
                "subjectAltName=IP:" + ADDRESS,
                "-keyout",
                key.toString(),
                "-out",
                certificate().toString());
        Path run = Files.createDirectory(directory.resolve("run"));
        tool(
                "domain",
                "provision",
                "--targetdir=" + directory.resolve("dc"),
                "--realm=CORP.TEST",
                "--domain=CORP",
                "--host-name=dc1",
                "--server-role=dc",
                "--dns-backend=NONE",
                "--adminpass=Admin-pw-1",
                "--option=pid directory=" + run,
                "--option=ncalrpc dir=" + run.resolve("rpc"),
                "--option=winbindd socket directory=" + run.resolve("winbind"),
                "--option=log file=" + directory.resolve("log"),
                "--option=interfaces=" + ADDRESS + "/8",
                "--option=bind interfaces only=yes",
                "--option=tls certfile=" + certificate(),
                "--option=tls keyfile=" + key,
                "--option=tls cafile=",
                "--option=vfs objects=dfs_samba4 acl_xattr xattr_tdb");
        tool("user", "create", "trestle", SERVICE_PASSWORD);
        Path log = directory.resolve("samba.log");
        process = new ProcessBuilder(
                        "samba", "-i", "-M", "single", "-s", config.toString(), "--option=server services=ldap")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Await.untilTrue(Await.TIMEOUT, () -> "Samba listens", () -> {
            assertTrue(process.isAlive(), () -> assertDoesNotThrow(() -> Files.readString(log)));
            try (Socket socket = new Socket(ADDRESS, 636)) {
                return socket.isConnected();
            } catch (IOException notYet) {
                return false;
            }
        });
    }

    Path certificate() {
        return directory.resolve("dc.crt");
    }

    /** Runs {@code samba-tool}. */
    void tool(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("samba-tool"));
        command.addAll(List.of(arguments));
        command.add("--configfile=" + config);
        Shell.run(command.toArray(String[]::new));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
