package org.trestle.operations.syslog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.log.LogOutputs;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.logs.LogLine;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.runtime.settings.LocalSyslogSettings;
import org.trestle.runtime.settings.LocalSyslogSettings.Server;
import org.trestle.runtime.settings.LocalSyslogSettings.Transport;

/** Tests log forwarding against local syslog servers. */
@Timeout(60)
@Tag("slow")
final class SyslogTest {
    private static final Instant AT = Instant.parse("2026-11-21T15:30:00.250Z");
    private static final String HEAD = "1 2026-11-21T15:30:00.250Z xmpp1 trestle "
            + ProcessHandle.current().pid();

    private final LogBuffer buffer = new LogBuffer();
    private final Syslog syslog = new Syslog("xmpp 1", buffer);

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        syslog.close();
    }

    private void send(Transport transport, int port, @Nullable String trust) {
        Server server = new Server("127.0.0.1", port, transport, trust);
        syslog.configure(LocalSyslogSettings.NONE.with(server).withEnabled(true));
    }

    private void logLine(String message) {
        buffer.add(new LogLine(AT, "warn", "Liveness", message));
    }

    private static String next(SyslogServer server) throws InterruptedException {
        return String.valueOf(server.lines.poll(60, TimeUnit.SECONDS));
    }

    @Test
    void overTcpEachLineHasItsLength() throws Exception {
        try (SyslogServer server = SyslogServer.on(0)) {
            send(Transport.TCP, server.port(), null);
            logLine("zu spät");
            logLine("again");
            assertEquals("<28>" + HEAD + " Liveness - \uFEFFzu spät", next(server));
            assertEquals("<28>" + HEAD + " Liveness - \uFEFFagain", next(server));
            assertEquals(List.of(), syslog.now());
        }
    }

    @Test
    void overUdpEachLineIsADatagram() throws Exception {
        try (DatagramSocket server = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout(60_000);
            send(Transport.UDP, server.getLocalPort(), null);
            logLine("x".repeat(5000));
            DatagramPacket packet = new DatagramPacket(new byte[9000], 9000);
            server.receive(packet);
            String line = new String(packet.getData(), 0, packet.getLength(), StandardCharsets.UTF_8);
            assertTrue(line.startsWith("<28>" + HEAD + " Liveness - \uFEFFxxxx"), line);
            assertEquals(2048, packet.getLength(), "the size that every receiver must accept");
        }
    }

    @Test
    void tlsRequiresTrustedServer() throws Exception {
        ServerIdentity identity = new SelfSignedIdentityStore(directory, new SecureRandom())
                .identity(List.of("127.0.0.1"), Instant.now());
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry(
                "server", identity.key(), new char[0], identity.chain().toArray(new Certificate[0]));
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        String pem = "-----BEGIN CERTIFICATE-----\n"
                + Base64.getMimeEncoder().encodeToString(identity.certificate().getEncoded())
                + "\n-----END CERTIFICATE-----\n";
        try (SyslogServer server = new SyslogServer(
                context.getServerSocketFactory().createServerSocket(0, 10, InetAddress.getLoopbackAddress()))) {
            send(Transport.TLS, server.port(), null);
            logLine("secret");
            assertEquals("(gone)", next(server));
            String words = awaitAlarms(1).get(0).toString();
            assertTrue(
                    words.contains(
                            "which is not trusted here: to trust that certificate authority, pass its certificate to \"syslog server add"),
                    words);
            send(Transport.TLS, server.port(), pem);
            logLine("known");
            assertEquals("<28>" + HEAD + " Liveness - \uFEFFknown", next(server));
            assertEquals(List.of(), syslog.now());
        }
    }

    private List<Alarm> awaitAlarms(int count) {
        while (syslog.now().size() != count) {
            Thread.onSpinWait();
        }
        return syslog.now();
    }

    @Test
    void unreachableServerRaisesAlarmWithoutBlocking() throws Exception {
        int port;
        try (SyslogServer server = SyslogServer.on(0)) {
            port = server.port();
        }
        send(Transport.TCP, port, null);
        long droppedBefore = LogOutputs.droppedLines();
        for (int i = 0; i < SyslogSender.MAX_QUEUED_LINES + 500; i++) {
            logLine("line " + i);
        }
        Alarm alarm = awaitAlarms(1).get(0);
        assertEquals("127.0.0.1:" + port + " tcp", alarm.about());
        assertTrue(alarm.description().contains("Connection refused"), alarm.description());
        assertTrue(syslog.senders().get(0).lost() >= 499);
        assertEquals(syslog.senders().get(0).lost(), LogOutputs.droppedLines() - droppedBefore);
        try (SyslogServer server = SyslogServer.on(port)) {
            assertTrue(next(server).endsWith("line 0"));
            assertTrue(next(server).endsWith("line 1"));
            awaitAlarms(0);
        }
    }
}
