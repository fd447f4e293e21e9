package org.trestle.operations.xmpp;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.internal.tcnative.SSL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.feature.support.InMemoryMembers;
import org.trestle.net.ExporterSecrets;
import org.trestle.net.SniKeyManager;
import org.trestle.net.TlsTicketKeys;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.stream.LoginListener;

/** A client of the JDK resumes its TLS session on the client ports of several nodes. */
final class TlsTicketKeyExchangeTest {
    private static final String SAME = "the same certificate";

    private final InMemoryMembers members = new InMemoryMembers();

    @TempDir
    Path data;

    private SniKeyManager keys;

    @BeforeEach
    void createCertificate() throws Exception {
        keys = new SniKeyManager(
                new SelfSignedIdentityStore(data, new SecureRandom()).identity(List.of("example.com"), Instant.now()));
    }

    private SslContext startNode(String certificates, List<X509Certificate> clientAuthorities) throws Exception {
        Options config = ConfigFile.read(Files.writeString(data.resolve("trestle.conf"), ""));
        XmppSettingsFactory settings = new XmppSettingsFactory(
                NodeConfig.read(config, data),
                XmppConfig.read(config),
                keys,
                clientAuthorities,
                ExtDiscoServiceProvider.NONE,
                LoginListener.NONE,
                ConnectionResourceBudgets.standalone());
        TlsTicketKeys tickets = new TlsTicketKeys(members::nanos);
        settings.shareTickets(tickets, () -> certificates);
        var unused = new TlsTicketKeyExchange(members.add(), tickets, members);
        return settings.clientTls();
    }

    /** Returns a client that has connected to the node, and has its ticket. */
    private static SslContext clientOf(SslContext node) throws Exception {
        SslContext client = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .build();
        assertFalse(resumes(client, node));
        return client;
    }

    private static boolean resumes(SslContext client, SslContext node) {
        SslHandler server = node.newHandler(ByteBufAllocator.DEFAULT);
        EmbeddedChannel serverEnd = new EmbeddedChannel(server);
        EmbeddedChannel clientEnd =
                new EmbeddedChannel(client.newHandler(ByteBufAllocator.DEFAULT, "example.com", 5222));
        for (int flight = 0; flight < 3; flight++) {
            forward(clientEnd, serverEnd);
            forward(serverEnd, clientEnd);
        }
        assertTrue(server.handshakeFuture().isSuccess(), server.handshakeFuture()::toString);
        assertNotNull(ExporterSecrets.take(server.engine()), "the secret for the channel binding tls-exporter");
        assertNotNull(server.engine().getSession().getLocalCertificates(), "the certificate for tls-server-end-point");
        boolean resumed = SSL.isSessionReused(((ReferenceCountedOpenSslEngine) server.engine()).sslPointer());
        // BoringSSL sends its tickets with the first data.
        serverEnd.writeOutbound(serverEnd.alloc().buffer().writeByte(' '));
        forward(serverEnd, clientEnd);
        serverEnd.finishAndReleaseAll();
        clientEnd.finishAndReleaseAll();
        return resumed;
    }

    private static void forward(EmbeddedChannel from, EmbeddedChannel to) {
        for (Object record = from.readOutbound(); record != null; record = from.readOutbound()) {
            to.writeInbound(record);
        }
    }

    @Test
    void aTicketIsValidOnEveryNodeWithTheSameCertificates() throws Exception {
        SslContext first = startNode(SAME, List.of());
        SslContext earlyClient = clientOf(first);
        SslContext second = startNode(SAME, List.of());
        SslContext other = startNode("another certificate", List.of());

        assertTrue(resumes(earlyClient, second));
        assertTrue(resumes(clientOf(second), first));
        assertFalse(resumes(clientOf(first), other));
    }

    @Test
    void aTicketOutlivesRotationsButNotItsKey() throws Exception {
        SslContext first = startNode(SAME, List.of());
        SslContext second = startNode(SAME, List.of());
        SslContext soon = clientOf(first);
        SslContext late = clientOf(first);

        advanceHours(22);
        assertTrue(resumes(soon, second));
        SslContext recent = clientOf(first);
        advanceHours(2);
        assertFalse(resumes(late, second));
        assertTrue(resumes(recent, second));
    }

    private void advanceHours(int hours) {
        for (int i = 0; i < hours; i++) {
            members.advance(Duration.ofHours(1));
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void ticketsStayOnTheirNodeIfClientsMayUseCertificates() throws Exception {
        List<X509Certificate> authorities = List.of(keys.own().certificate());
        SslContext first = startNode(SAME, authorities);
        SslContext second = startNode(SAME, authorities);

        assertFalse(resumes(clientOf(first), second));
        assertTrue(resumes(clientOf(first), first));
    }
}
