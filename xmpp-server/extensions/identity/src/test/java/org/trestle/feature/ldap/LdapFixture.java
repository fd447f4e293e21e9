package org.trestle.feature.ldap;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.PasswordStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.AccountSaslMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.crypto.Hmac;
import org.trestle.base.time.Timers;
import org.trestle.feature.cleanup.CleanupFixture;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.feature.roster.ContactServers;
import org.trestle.feature.support.TestConsole;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.server.ReusingKeyDerivation;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;

/** A complete server whose domain can be connected to an LDAP server in this process, and the console for it. */
public abstract class LdapFixture extends ContactServers {
    public final TestLdapServer ldap = new TestLdapServer();

    /** The vCard properties that were written, as text, in order. */
    final List<String> vcards = new CopyOnWriteArrayList<>();

    /** The time by which each request for a group's members advances the clock of the LDAP service. */
    volatile Duration groupReadTime = Duration.ZERO;

    private final KeyDerivation derivation = new ReusingKeyDerivation();
    private final List<Wire> wires = new ArrayList<>();
    private @Nullable LdapService service;

    @Override
    public int size() {
        return 1;
    }

    @Override
    public SaslMechanisms mechanisms() {
        TestCluster.Node node = cluster.node(0);
        DeletedAccountTombstones names = CleanupFixture.start(cluster, node).names();
        ReplicatedAccountStore accounts =
                new ReplicatedAccountStore(node.tables, derivation, cluster.timers::now, ServedDomains.ANY, names);
        service = new LdapService(
                node,
                accounts,
                (account, vcard) -> CompletableFuture.completedFuture(vcards.add(account.local() + " " + vcard)),
                new SharedRosterSync(node),
                serviceTimers(),
                node.registry);
        return new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(
                        new PasswordStore(accounts, name -> null, service),
                        derivation,
                        new ClusterKey(node.tables, new SecureRandom()),
                        accounts.tokens()),
                ClientCertificates.NONE,
                new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime),
                new SecureRandom(),
                new AccountSaslMechanisms.Anonymous(
                        domain -> false,
                        new AnonymousLoginLimiter(AnonymousLoginLimiter.Limits.DEFAULT, System::nanoTime)),
                true);
    }

    private Timers serviceTimers() {
        return new Timers() {
            @Override
            public long nanos() {
                return cluster.timers.nanos() + ldap.groupReads.get() * groupReadTime.toNanos();
            }

            @Override
            public Instant now() {
                return cluster.timers.now();
            }

            @Override
            public Timer after(Duration delay, Runnable task) {
                return cluster.timers.after(delay, task);
            }
        };
    }

    @AfterEach
    void closeLdap() throws IOException {
        for (Wire wire : wires) {
            wire.close();
        }
        service().close();
        ldap.close();
        derivation.close();
    }

    LdapService service() {
        return Objects.requireNonNull(service);
    }

    LdapCommands capability() {
        return new LdapCommands(cluster.node(0), service(), () -> List.of(TestCluster.DOMAIN));
    }

    public Accounts accounts() {
        return cluster.node(0).accounts;
    }

    /** Connects the domain to the LDAP server, with further options. */
    public void configure(String options) throws IOException {
        assertContains(
                command(
                        TestLdapServer.SERVICE_PASSWORD,
                        "set trestle.test --url " + ldap.url() + " --tls off --base " + TestLdapServer.BASE
                                + " --bind-dn " + TestLdapServer.SERVICE_DN + " " + options),
                "SUCCESS");
    }

    public String sync(String options) throws IOException {
        return command("", "sync trestle.test " + options);
    }

    /** Runs a command of {@code xmpp ldap}, answers its prompt with the secret, and returns its output. */
    String command(String secret, String line) throws IOException {
        String output = TestConsole.run(
                CommandDefinition.bind(LdapCommands.definitions(), capability()), "ldap " + line, secret);
        assertFalse(output.contains(TestLdapServer.SERVICE_PASSWORD), output);
        return output;
    }

    Wire connect() throws IOException {
        Wire wire = new Wire(clients(0));
        wires.add(wire);
        return wire;
    }

    /** Logs in with the password "secret" and binds a resource. */
    public Wire session(String name) throws IOException {
        Wire wire = Wire.client(clients(0), name, "desk");
        wires.add(wire);
        return wire;
    }

    /** Returns "success", or the condition with which a login fails. */
    String logIn(String name, String password) throws IOException {
        return outcome(authenticate("PLAIN", ("\0" + name + "\0" + password).getBytes(StandardCharsets.UTF_8), ""));
    }

    /** Logs in with the password "secret", and returns a FAST token. */
    String token(String name) throws IOException {
        String success = authenticate(
                "PLAIN",
                ("\0" + name + "\0secret").getBytes(StandardCharsets.UTF_8),
                "<request-token xmlns='urn:xmpp:fast:0' mechanism='HT-SHA-256-NONE'/>");
        assertContains(success, " token='");
        return success.replaceAll(".* token='([^']+)'.*", "$1");
    }

    String logInWithToken(String name, String token) throws IOException {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        message.writeBytes((name + "\0").getBytes(StandardCharsets.UTF_8));
        message.writeBytes(Hmac.of(
                "HmacSHA256", token.getBytes(StandardCharsets.UTF_8), "Initiator".getBytes(StandardCharsets.UTF_8)));
        return outcome(authenticate("HT-SHA-256-NONE", message.toByteArray(), ""));
    }

    private String authenticate(String mechanism, byte[] initial, String inline) throws IOException {
        return connect()
                .send(OPEN + "<authenticate xmlns='urn:xmpp:sasl:2' mechanism='" + mechanism + "'><initial-response>"
                        + Base64.getEncoder().encodeToString(initial) + "</initial-response><user-agent id='phone'/>"
                        + inline + "</authenticate>")
                .until("<(success|failure) .*?</\\1>")
                .group();
    }

    private static String outcome(String response) {
        return response.startsWith("<success") ? "success" : response.replaceAll("<failure [^>]*><([a-z-]+).*", "$1");
    }
}
