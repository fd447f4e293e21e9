package org.trestle.deploy.accounts;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Ports;

/** An OpenLDAP server on loopback, with its data in a temporary directory and a certificate for {@code localhost}. */
public final class Slapd implements AutoCloseable {
    public static final String BASE = "dc=example,dc=com";
    public static final String SERVICE_DN = "cn=trestle," + BASE;
    public static final String SERVICE_PASSWORD = "the service account's secret";

    /** The password policy of all users, if a test adds this entry. */
    static final String DEFAULT_POLICY_DN = "cn=default," + BASE;

    /** The user whose lock the service account cannot see, if a test adds that user. */
    static final String HIDDEN_STATUS_USER = "hidden";

    private static final String ADMIN_DN = "cn=admin," + BASE;
    private static final String ADMIN_PASSWORD = "admin-secret";

    private final Path directory;
    private final int port;
    private @Nullable Process process;

    public Slapd(Path directory) throws Exception {
        this.directory = directory;
        this.port = Ports.free(2, List.of("127.0.0.1"));
        run(
                "",
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-days",
                "2",
                "-subj",
                "/CN=localhost",
                "-addext",
                "subjectAltName=DNS:localhost",
                "-keyout",
                "server.key",
                "-out",
                "server.crt");
        Files.createDirectory(directory.resolve("data"));
        Files.writeString(directory.resolve("slapd.conf"), """
                include /etc/ldap/schema/core.schema
                include /etc/ldap/schema/cosine.schema
                include /etc/ldap/schema/inetorgperson.schema
                modulepath /usr/lib/ldap
                moduleload back_mdb
                moduleload ppolicy
                TLSCertificateFile server.crt
                TLSCertificateKeyFile server.key
                database mdb
                suffix "%s"
                rootdn "%s"
                rootpw %s
                directory data
                dbnosync
                access to attrs=userPassword by anonymous auth by * none
                access to filter=(uid=%s) attrs=pwdAccountLockedTime by * none
                access to * by users read by * none
                overlay ppolicy
                ppolicy_default "%s"
                """.formatted(
                        BASE, ADMIN_DN, ADMIN_PASSWORD, HIDDEN_STATUS_USER, DEFAULT_POLICY_DN));
        start();
        modify("""
                dn: %s
                objectClass: dcObject
                objectClass: organization
                o: Example
                dc: example

                dn: %s
                objectClass: organizationalRole
                objectClass: simpleSecurityObject
                cn: trestle
                userPassword: %s
                """.formatted(BASE, SERVICE_DN, SERVICE_PASSWORD));
    }

    /** Returns the URL of the port that offers StartTLS. */
    public String url() {
        return "ldap://localhost:" + port;
    }

    String tlsUrl() {
        return "ldaps://localhost:" + (port + 1);
    }

    public Path certificate() {
        return directory.resolve("server.crt");
    }

    void start() throws IOException {
        Path log = directory.resolve("slapd.log");
        Process started = new ProcessBuilder(
                        "slapd",
                        "-d",
                        "none",
                        "-f",
                        "slapd.conf",
                        "-h",
                        "ldap://127.0.0.1:" + port + " ldaps://127.0.0.1:" + (port + 1))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        process = started;
        Await.untilTrue(Await.TIMEOUT, () -> "slapd listens", () -> {
            assertTrue(started.isAlive(), () -> assertDoesNotThrow(() -> Files.readString(log)));
            try (Socket socket = new Socket("127.0.0.1", port)) {
                return socket.isConnected();
            } catch (IOException notYet) {
                return false;
            }
        });
    }

    /** Applies LDIF records as the administrator. A record without a change type adds its entry. */
    public void modify(String ldif) throws Exception {
        run(ldif, "ldapmodify", "-a", "-x", "-H", "ldap://127.0.0.1:" + port, "-D", ADMIN_DN, "-w", ADMIN_PASSWORD);
    }

    /** Runs a program in the server's directory, and requires it to succeed. */
    void run(String input, String... command) throws Exception {
        Process program = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        try (OutputStream in = program.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        }
        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, program.waitFor(), output);
    }

    void stop() throws InterruptedException {
        if (process != null) {
            process.destroy();
            process.waitFor();
        }
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroyForcibly();
        }
    }
}
