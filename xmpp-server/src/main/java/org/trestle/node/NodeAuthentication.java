package org.trestle.node;

import com.google.common.base.Suppliers;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ExternalPasswordVerifier;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.PasswordStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.AccountSaslMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.cleanup.TombstoneCleanupTask;
import org.trestle.node.migration.GuestRightsCleanupTask;
import org.trestle.operations.certificates.CertificateCapability;
import org.trestle.operations.xmpp.LoginMechanisms;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.process.ReverseOrderCloser;
import org.trestle.store.Store;

/** Builds a node's account stores and authentication mechanisms. */
final class NodeAuthentication {
    private static final Logger log = LoggerFactory.getLogger(NodeAuthentication.class);
    private static final int MAX_CLEANUP_TASKS = 1024;

    final ClusterKey clusterKey;
    final ReplicatedAccountStore accounts;

    final DeletedAccountTombstones deletedNames;
    final OperatorAccountStore operators;
    final PasswordStore passwords;
    final ReplicatedCallBridgeStore callBridges;
    final List<X509Certificate> authorities;
    final ExecutorService cleaner;

    /** The mechanisms with those of the capabilities. Must not be called before those are installed. */
    final Supplier<SaslMechanisms> mechanisms;

    NodeAuthentication(NodeOptions options, NodeRuntime runtime, NodeHooks hooks, ReverseOrderCloser started)
            throws IOException {
        NodeConfig config = options.node();
        ClusterNode cluster = runtime.cluster;
        Timers timers = runtime.timers;
        ClusterWideSettingsStore settings = runtime.settings;
        KeyDerivation derivation = KeyDerivation.standard(runtime.random);
        started.add("key derivation", derivation);
        clusterKey = new ClusterKey(cluster.tables(), runtime.random);
        cleaner = BoundedExecutors.create("trestle-account-cleanup", 1, MAX_CLEANUP_TASKS);
        started.add("cleanup thread", cleaner::shutdownNow);
        TombstoneCleanupTask cleanup = cleanupTask(cluster, runtime.store, timers, cleaner, runtime.metrics);
        started.add("cleanup of deleted accounts", cleanup);
        deletedNames = cleanup.names();
        accounts = new ReplicatedAccountStore(
                cluster.tables(),
                derivation,
                timers::now,
                ServedDomains.only(() -> served(settings, config)).withPrimary(settings::domain),
                cleanup.names(),
                cluster::level);
        started.add(
                "cleanup of guests' rights",
                new GuestRightsCleanupTask(cluster, accounts, timers, cleaner, runtime.metrics));
        operators = new OperatorAccountStore(cluster.tables(), derivation);
        passwords = new PasswordStore(
                accounts,
                operators,
                (jid, password) -> hooks.parts()
                        .findOr(ExternalPasswordVerifier.class, (anyJid, anyPassword) -> null)
                        .verify(jid, password));
        callBridges = new ReplicatedCallBridgeStore(cluster.tables(), runtime.random, cleanup.names());
        authorities = clientAuthorities(options, hooks);
        SaslMechanisms core = LoginMechanisms.mechanisms(
                options.xmpp().clients(),
                authorities,
                new AccountSaslMechanisms.Keys(passwords, derivation, clusterKey, accounts.tokens()),
                settings::anonymous,
                runtime.timers::now,
                runtime.metrics);
        mechanisms = Suppliers.memoize(() -> hooks.extended(core));
    }

    static TombstoneCleanupTask cleanupTask(
            Cluster cluster, Store store, Timers timers, Executor executor, MeterRegistry metrics) {
        MeetingSpaceStore spaces = new MeetingSpaceStore(cluster.tables(), new SecureRandom());
        return new TombstoneCleanupTask(
                cluster, store, timers, executor, metrics, (keys, deleted) -> spaces.removeOwners(deleted));
    }

    /** Users with passwords do not need the CAs, so the node starts without them if their file is unusable. */
    private static List<X509Certificate> clientAuthorities(NodeOptions options, NodeHooks hooks) {
        try {
            return LoginMechanisms.authorities(options.xmpp().clients());
        } catch (PkiException unusable) {
            String node = options.node().node().name();
            Alarm alarm = new Alarm(
                    CertificateCapability.CLIENT_CA_UNUSABLE,
                    node,
                    "error",
                    node + " accepts no client certificates: " + unusable.getMessage(),
                    "correct trestle.clients.certificate-authorities or its file, and restart the node");
            log.warn("{}; {}", alarm.description(), alarm.remedy());
            hooks.addAlarms(() -> List.of(alarm));
            return List.of();
        }
    }

    /**
     * Returns the XMPP domains that this node serves. While the replicated settings contain no domain, the domain in
     * the configuration file is used, because it cannot be committed until a leader is elected.
     */
    private static List<String> served(ClusterWideSettingsStore settings, NodeConfig config) {
        List<String> names = settings.domainNames();
        String configured = config.domain();
        return names.isEmpty() && configured != null ? List.of(configured) : names;
    }
}
