package org.trestle.feature.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.TurnOptions;
import org.trestle.runtime.settings.LocalTurnSettings;

final class RelayTlsHostnameFinderTest {
    @TempDir
    Path directory;

    private final Map<String, List<String>> dns = new HashMap<>(Map.of(
            "example.com", List.of("203.0.113.80"),
            "turn1.example.com", List.of("10.61.7.1"),
            "turn2.example.com", List.of("2001:db8::2", "10.61.7.2"),
            "outside.example.com", List.of("203.0.113.9"),
            "own.example.com", List.of("127.0.1.1"),
            "localhost", List.of("127.0.0.1")));

    private Set<String> floating = Set.of();

    private InetAddress[] addresses(String name) throws UnknownHostException {
        List<String> found = dns.get(name);
        if (found == null) {
            throw new UnknownHostException(name);
        }
        InetAddress[] addresses = new InetAddress[found.size()];
        for (int i = 0; i < addresses.length; i++) {
            addresses[i] = InetAddress.getByName(found.get(i));
        }
        return addresses;
    }

    private RelayAddressPlan plan(String address, @Nullable String outer) throws Exception {
        LocalTurnSettings state = LocalTurnSettings.AS_CONFIGURED.withPublicAddress(outer);
        HostAddress.Link link = new HostAddress.Link("eth0", 2, true, false);
        HostNetwork host = new HostNetwork(
                List.of(new HostAddress(InetAddress.getByName(address), 24, link, "eth0", HostAddress.State.PREFERRED)),
                List.of());
        Path file = Files.writeString(directory.resolve("turn.conf"), "");
        return RelayAddressPlanner.plan(
                new RelayAddressPlanner.Request(TurnOptions.read(ConfigFile.read(file)), state, address, address),
                host,
                publicName -> List.of());
    }

    private String found(RelayAddressPlan plan, String... names) {
        return RelayTlsHostnameFinder.search(plan, List.of(names), floating, this::addresses);
    }

    /** Nodes may share a certificate with all of their names. */
    @Test
    void selectsTheCertificateNameThatResolvesToThisRelay() throws Exception {
        String[] shared = {"example.com", "gone.example.com", "turn1.example.com", "TURN2.example.com"};
        assertEquals("turn1.example.com", found(plan("10.61.7.1", null), shared));
        assertEquals("turn2.example.com", found(plan("10.61.7.2", null), shared));
        assertEquals("", found(plan("10.61.7.3", null), shared));
        assertEquals("outside.example.com", found(plan("10.61.7.3", "203.0.113.9"), "outside.example.com"));
    }

    /** Many hosts resolve their own name only to a loopback address. */
    @Test
    void acceptsANameThatResolvesToLoopback() throws Exception {
        assertEquals("own.example.com", found(plan("10.61.7.3", null), "localhost", "own.example.com"));
        assertEquals("localhost", found(plan("127.0.0.1", null), "localhost"));
    }

    @Test
    void neverSelectsANameThatMayLeadToAFloatingAddress() throws Exception {
        dns.put("vip.example.com", List.of("10.61.7.31"));
        dns.put("both.example.com", List.of("10.61.7.1", "10.61.7.32"));
        floating = Set.of("10.61.7.31", "10.61.7.32");
        RelayAddressPlan fixed = plan("10.61.7.1", null);
        InetAddress own = fixed.localAddress();
        RelayAddressPlan both = new RelayAddressPlan(
                List.of("0.0.0.0"),
                List.of(own, InetAddress.getByName("10.61.7.31"), InetAddress.getByName("127.0.1.1")),
                3478,
                5349,
                0,
                0,
                own,
                null,
                null,
                fixed.config());
        assertEquals("", found(both, "vip.example.com", "both.example.com", "own.example.com"));
        assertEquals("turn1.example.com", found(both, "vip.example.com", "own.example.com", "turn1.example.com"));
    }

    @Test
    void ignoresWildcardsAddressesAndInvalidNames() throws Exception {
        dns.put("*.example.com", List.of("10.61.7.1"));
        assertEquals("", found(plan("10.61.7.1", null), "*.example.com", "10.61.7.1", "[B@53a9a04e", ""));
    }
}
