package org.trestle.admin.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.contact.ContactFeature;
import org.trestle.feature.register.RegisterFeature;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.ConflictPolicy;

final class ClusterWideSettingsStoreTest {
    private final LocalTables tables = new LocalTables();
    private final ClusterWideSettingsStore settings = new ClusterWideSettingsStore(tables);

    @Test
    void primaryDomainIsServedAndReplacesTheFormer() {
        settings.domain("example.com");
        settings.add(new HostedDomain("example.net", null));
        settings.domain("example.org");
        assertEquals("example.org", settings.domain());
        assertEquals(
                List.of("example.net", "example.org"),
                settings.domains().stream().map(HostedDomain::name).toList());
    }

    @Test
    void domainThatWasServedKeepsItsCertificateWhenItBecomesThePrimary() {
        HostedDomain domain = new HostedDomain(
                "example.net",
                new HostedDomain.Identity(
                        new HostedDomain.NamedPem("n.key", "k"),
                        new HostedDomain.NamedPem("n.crt", "c"),
                        new HostedDomain.NamedPem("ca.crt", "b")));
        settings.add(domain);
        settings.domain("example.net");
        assertEquals(List.of(domain), settings.domains());
    }

    /** Every version must read and write exactly these keys and values. */
    @Test
    void eachSettingIsOneRow() {
        is("motd", "Gr\u00fc\u00dfe", ClusterWideSetting.MOTD, "Gr\u00fc\u00dfe");
        is("welcome", "a\nb", ClusterWideSetting.WELCOME, "a\nb");
        is("max_sessions", "3", ClusterWideSetting.MAX_SESSIONS, 3);
        is("resource_conflict", "rename", ClusterWideSetting.RESOURCE_CONFLICT, ConflictPolicy.RENAME);
        is("registration", "on", RegisterFeature.ENABLED, true);
        is("contact.abuse", "a:b c:d", ContactFeature.addresses("abuse"), List.of("a:b", "c:d"));
        is("domain", "example.com", ClusterWideSetting.DOMAIN, "example.com");
    }

    private <T> void is(String name, String text, ClusterWideSetting<T> setting, T value) {
        assertNull(settings.get(setting));
        settings.set(setting, value);
        Row row = Objects.requireNonNull(tables.get("settings", name));
        assertEquals(text, new String(row.value(), StandardCharsets.UTF_8));
        assertEquals(value, settings.get(setting));
        settings.set(setting, null);
        assertNull(tables.get("settings", name));
    }

    @Test
    void notifiesImmediatelyAndOnChangesUntilClosed() {
        AtomicInteger changes = new AtomicInteger();
        ListenerRegistration watch = settings.watch(changes::incrementAndGet);
        assertEquals(1, changes.get(), "the settings may have changed during startup");
        settings.set(ClusterWideSetting.MOTD, "a");
        settings.add(new HostedDomain("example.net", null));
        watch.close();
        settings.set(ClusterWideSetting.MOTD, "b");
        assertEquals(3, changes.get());
    }
}
