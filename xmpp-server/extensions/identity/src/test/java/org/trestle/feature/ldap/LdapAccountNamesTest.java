package org.trestle.feature.ldap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.cluster.api.Change;

/** Tests which account a directory entry gets if its login attribute has several values, or no usable one. */
final class LdapAccountNamesTest extends LdapFixture {
    private static final String MAIL = "--login-attribute mail";

    private void addPerson(String name, String... localParts) {
        ldap.addUser(
                name,
                Stream.of(localParts)
                        .map(each -> "mail: " + each + "@trestle.test")
                        .toArray(String[]::new));
    }

    private List<String> accountNames() {
        return accounts().list().stream()
                .map(account -> account.jid().replace("@trestle.test", ""))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    @Tag("selection")
    void anEntryWithSeveralAddressesIsOneAccount(boolean synchronizedFirst) throws Exception {
        addPerson("u1", "sales", "ines", "ia");
        addPerson("u2", "jon", "sales");
        configure(MAIL);
        if (synchronizedFirst) {
            assertContains(sync(""), "SUCCESS", "accounts created: 2");
        }
        assertEquals("not-authorized", logIn("ia", "secret"));
        assertEquals("success", logIn("ines", "secret"));
        assertContains(command("secret", "test ia@trestle.test"), "its account is ines@trestle.test");

        ldap.set("u1", "mail", "adler@trestle.test", "ia@trestle.test", "ines@trestle.test");
        assertContains(sync(""), "SUCCESS", "users who may log in: 2");
        assertEquals(List.of("ines", "jon"), accountNames());
        assertEquals("success", logIn("ines", "secret"));
    }

    @Test
    void theAccountsThatAnEarlierReleaseCreatedForOneEntryKeepWorking() throws Exception {
        addPerson("u1", "ines", "ia");
        configure(MAIL);
        sync("");
        accounts().add("ia@trestle.test", "local", false).toCompletableFuture().get(90, TimeUnit.SECONDS);
        ExternalAccountStore links = new ExternalAccountStore(cluster.node(0).tables);
        Change.Builder link = Change.of();
        links.write(
                link,
                Objects.requireNonNull(links.read("ia@trestle.test")),
                Objects.requireNonNull(links.activeLink("ines@trestle.test")),
                false,
                false);
        cluster.node(0).tables.commit(link.build()).toCompletableFuture().get(90, TimeUnit.SECONDS);

        assertContains(sync(""), "SUCCESS", "has several accounts: ia, ines");
        assertEquals("success", logIn("ia", "secret"));
        assertEquals("success", logIn("ines", "secret"));
        accounts().del("ines@trestle.test").toCompletableFuture().get(90, TimeUnit.SECONDS);
        assertFalse(sync("").contains("WARNING"));
        assertEquals(List.of("ia"), accountNames());
    }

    @Test
    void inheritingTheAddressOfAFormerColleagueDeletesNothing() throws Exception {
        addPerson("u1", "ines");
        addPerson("u2", "jon");
        configure(MAIL);
        sync("");
        ldap.delete("u2");
        ldap.set("u1", "mail", "jon@trestle.test", "ines@trestle.test");
        assertContains(sync(""), "created: 0, suspended: 1, replaced: 0");
        assertEquals("not-authorized", logIn("jon", "secret"));
    }

    @Test
    void aLocalAccountUnderAnyOfTheNamesIsAdopted() throws Exception {
        accounts().add("ia@trestle.test", "local", false).toCompletableFuture().get(90, TimeUnit.SECONDS);
        addPerson("u1", "ines", "ia");
        configure(MAIL);
        assertContains(sync(""), "have local accounts, which the directory does not control: ia");
        sync("--adopt");
        assertEquals("success", logIn("ia", "secret"));
        assertEquals(List.of("ia"), accountNames());
    }

    @Test
    void anEntryWithoutAUsableNameIsReportedWithTheReason() throws Exception {
        addPerson("u1", "ines");
        ldap.addUser("u2", "mail: kim@corp.example");
        addPerson("u3", "two words");
        addPerson("u4");
        configure(MAIL);
        for (String output : List.of(sync(""), command("", "status"))) {
            assertContains(
                    output,
                    TestLdapServer.dn("u2") + ": its mail kim@corp.example is not in the domain trestle.test",
                    TestLdapServer.dn("u3") + ": its mail two words@trestle.test is not valid",
                    TestLdapServer.dn("u4") + ": it has no mail");
        }
        assertEquals(List.of(), service().now());

        ldap.add(
                "chat",
                "objectClass: groupOfNames",
                "member: " + TestLdapServer.dn("u1"),
                "member: " + TestLdapServer.dn("u2"));
        configure("--required-group " + TestLdapServer.dn("chat"));
        assertEquals(
                1, sync("").lines().filter(line -> line.startsWith("WARNING")).count());
    }
}
