package org.trestle.feature.federation.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.feature.federation.connect.RemoteServerDialer.Target;
import org.trestle.operations.dns.FakeZones;
import org.trestle.runtime.settings.LocalDnsSettings;

final class RemoteXmppServerResolverTest {
    private static RemoteXmppServerResolver lookup(String... zone) {
        return new RemoteXmppServerResolver(
                new FakeZones().server("10.61.7.53", zone).resolver(() -> LocalDnsSettings.SYSTEM_DEFAULT),
                Runnable::run);
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @Test
    void mergesBothServicesByPriority() throws Exception {
        RemoteXmppServerResolver lookup = lookup(
                "_xmpp-server._tcp.example.org. 300 IN SRV 20 1 5269 backup.example.org.",
                "_xmpp-server._tcp.example.org. 300 IN SRV 5 1 5269 first.example.org.",
                "_xmpps-server._tcp.example.org. 300 IN SRV 10 1 5270 tls.example.org.");
        assertEquals(
                List.of(
                        new Target("first.example.org", 5269, false),
                        new Target("tls.example.org", 5270, true),
                        new Target("backup.example.org", 5269, false)),
                await(lookup.targets("example.org")));
    }

    @Test
    void fallsBackToTheDomainInItsAsciiForm() throws Exception {
        assertEquals(
                List.of(new Target("xn--bcher-kva.example", 5269, false)), await(lookup().targets("bücher.example")));
    }

    @Test
    void aDotDisablesOnlyItsOwnService() throws Exception {
        assertEquals(
                List.of(),
                await(lookup("_xmpp-server._tcp.example.org. 300 IN SRV 0 0 0 .")
                        .targets("example.org")));
        assertEquals(
                List.of(new Target("example.org", 5269, false)),
                await(lookup("_xmpps-server._tcp.example.org. 300 IN SRV 0 0 0 .")
                        .targets("example.org")));
    }

    @Test
    void alternatesAddressFamilies() throws Exception {
        RemoteXmppServerResolver lookup = lookup(
                "x.example.org. 300 IN A 192.0.2.1",
                "x.example.org. 300 IN AAAA 2001:db8::1",
                "x.example.org. 300 IN AAAA 2001:db8::2");
        assertEquals(
                List.of(16, 4, 16),
                await(lookup.addresses("x.example.org")).stream()
                        .map(address -> address.getAddress().length)
                        .toList());
    }

    @Test
    void tellsAMissingNameFromASilentResolver() throws Exception {
        assertEquals(List.of(), await(lookup().addresses("missing.example.org")));
        RemoteXmppServerResolver silent = new RemoteXmppServerResolver(
                new FakeZones().silent("10.61.7.53").resolver(() -> LocalDnsSettings.SYSTEM_DEFAULT), Runnable::run);
        assertThrows(ExecutionException.class, () -> await(silent.addresses("x.example.org")));
    }
}
