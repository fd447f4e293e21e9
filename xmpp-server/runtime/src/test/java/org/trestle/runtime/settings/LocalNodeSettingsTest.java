package org.trestle.runtime.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.network.HostNetworkReader;

final class LocalNodeSettingsTest {
    @TempDir
    Path data;

    @Test
    void readsWhatWasWritten() throws IOException {
        assertEquals(LocalNodeSettings.NEW, LocalNodeSettings.read(data));
        LocalNodeSettings state = LocalNodeSettings.NEW
                .withEnabled(false)
                .withListen(List.of("eth0", "10.0.0.1"))
                .withCertificate(new LocalNodeSettings.Certificate("a \"b\".key", "a.crt", null, null, List.of()));
        state.write(data);
        assertEquals(state, LocalNodeSettings.read(data));
        state.withCertificate(new LocalNodeSettings.Certificate("a.key", "a.crt", "ca.crt", null, List.of()))
                .write(data);
        assertEquals("ca.crt", LocalNodeSettings.read(data).certificate().bundle());
    }

    @Test
    void readsWhatWasSetForTheRelay() throws IOException {
        LocalTurnSettings turn = LocalTurnSettings.AS_CONFIGURED
                .withName("turn1.example.com")
                .withEnabled(false)
                .withListen(List.of("eth1"))
                .withTlsPort(0)
                .withPublicAddress("")
                .withCertificate(new LocalNodeSettings.Certificate(
                        "t.key",
                        "t.crt",
                        "ca.crt",
                        "installed-0123456789abcdef",
                        List.of("/a/t.key", "/a/t.crt", "/a/ca.crt")));
        LocalNodeSettings state = LocalNodeSettings.NEW
                .withTurn(turn)
                .withDomainFiles("example.net", List.of("/a/key", "/a/crt"))
                .withDomainFiles("example.org", List.of("/b"))
                .withDomainFiles("example.org", List.of());
        state.write(data);
        assertEquals(state, LocalNodeSettings.read(data));
    }

    @Test
    void readsWhatWasSetForTheResolver() throws IOException {
        LocalDnsSettings dns = LocalDnsSettings.SYSTEM_DEFAULT
                .with(new LocalDnsSettings.Zone(".", "10.0.0.53"))
                .with("a.example.com. 300 IN TXT \"b c\"");
        LocalNodeSettings.NEW.withDns(dns).write(data);
        assertEquals(dns, LocalNodeSettings.read(data).dns());
    }

    @Test
    void namesTheCorruptFile() throws IOException {
        Files.writeString(data.resolve("node.state"), "enabled = maybe");
        IOException damaged = assertThrows(IOException.class, () -> LocalNodeSettings.read(data));
        assertTrue(damaged.getMessage().startsWith(data.resolve("node.state") + " is corrupt"), damaged.getMessage());
    }

    @Test
    void lettersBecomeTheNamesOfInterfaces() throws Exception {
        List<String> first = List.of(HostNetworkReader.read().interfaceName("a"));
        LocalNodeSettings named = LocalNodeSettings.NEW
                .withListen(List.of("a"))
                .withTurn(LocalTurnSettings.AS_CONFIGURED.withListen(List.of("a")))
                .withInterfaceNames();
        assertEquals(first, named.listen());
        assertEquals(first, named.turn().listen());
    }
}
