package org.trestle.operations.xmpp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.util.NetUtil;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.net.SniKeyManager;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.server.XmppSettings;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.stream.LoginListener;

final class XmppSettingsFactoryTest {
    @TempDir
    Path data;

    @Test
    @Tag("slow")
    @Tag("selection")
    void clientsNeedTlsUnlessTheConfigurationExemptsTheirAddress() throws Exception {
        assertTrue(tlsRequired("", "127.0.0.1"));
        assertFalse(tlsRequired("trestle.clients.plain-on-loopback = true", "127.0.0.1"));
        assertFalse(tlsRequired("trestle.clients.plain-on-loopback = true", "127.0.0.2", "::1"));
        assertTrue(tlsRequired("trestle.clients.plain-on-loopback = true", "0.0.0.0"));
        assertTrue(tlsRequired("trestle.clients.plain-on-loopback = true", "::"));
        assertTrue(tlsRequired("trestle.clients.plain-on-loopback = true", "127.0.0.1", "0.0.0.0"));
    }

    @Test
    void listensOnAddressesOfBothKinds() throws Exception {
        XmppSettings settings = settings("trestle.listen.client = 6222", "127.0.0.1", "::1");
        assertEquals(2, settings.clients().size());
        assertEquals(16, settings.clients().get(1).getAddress().getAddress().length);
        assertEquals(6222, settings.clients().get(1).getPort());
    }

    private boolean tlsRequired(String options, String... listen) throws Exception {
        return settings(options, listen).client().tlsRequired();
    }

    private XmppSettings settings(String options, String... listen) throws Exception {
        Options config = ConfigFile.read(Files.writeString(data.resolve("trestle.conf"), options));
        SniKeyManager keys = new SniKeyManager(
                new SelfSignedIdentityStore(data, new SecureRandom()).identity(List.of("example.com"), Instant.now()));
        return new XmppSettingsFactory(
                        NodeConfig.read(config, data),
                        XmppConfig.read(config),
                        keys,
                        List.of(),
                        ExtDiscoServiceProvider.NONE,
                        LoginListener.NONE,
                        ConnectionResourceBudgets.standalone())
                .settings(new ListenAddresses(
                        List.of(listen),
                        Stream.of(listen)
                                .map(NetUtil::createInetAddressFromIpAddressString)
                                .toList(),
                        List.of()));
    }
}
