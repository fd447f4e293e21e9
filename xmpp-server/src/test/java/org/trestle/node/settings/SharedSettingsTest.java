package org.trestle.node.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.xmpp.policy.ConflictPolicy;
import org.trestle.xmpp.policy.Setting;

final class SharedSettingsTest {
    private final LocalTables tables = new LocalTables();
    private final SharedSettings settings = new SharedSettings(tables);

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
        is("motd", "Gr\u00fc\u00dfe", Setting.MOTD, "Gr\u00fc\u00dfe");
        is("welcome", "a\nb", Setting.WELCOME, "a\nb");
        is("max_sessions", "3", Setting.MAX_SESSIONS, 3);
        is("resource_conflict", "rename", Setting.RESOURCE_CONFLICT, ConflictPolicy.RENAME);
        is("registration", "on", Setting.REGISTRATION, true);
        is("contact.abuse", "a:b c:d", Setting.contact("abuse"), List.of("a:b", "c:d"));
        is("domain", "example.com", Setting.DOMAIN, "example.com");
    }

    private <T> void is(String name, String text, Setting<T> setting, T value) {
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
        Subscription watch = settings.watch(changes::incrementAndGet);
        assertEquals(1, changes.get(), "the settings may have changed during startup");
        settings.set(Setting.MOTD, "a");
        settings.add(new HostedDomain("example.net", null));
        watch.close();
        settings.set(Setting.MOTD, "b");
        assertEquals(3, changes.get());
    }
}
