package org.trestle.node;

import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import org.trestle.auth.accounts.Operators;
import org.trestle.auth.accounts.PasswordStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.accounts.TableAccounts;
import org.trestle.auth.callbridge.TableCallBridges;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.AccountMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.node.ClusterNode;
import org.trestle.cluster.time.Timers;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.pki.PkiException;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.xmpp.LoginMechanisms;
import org.trestle.xmpp.feature.jitsi.token.TokenMechanisms;

/** Who may log in to a node, and how that is proved. */
final class NodeAccess {
    final ClusterKey clusterKey;
    final TableAccounts accounts;
    final Operators operators;
    final PasswordStore passwords;
    final TableCallBridges callBridges;
    final List<X509Certificate> authorities;
    final SaslMechanisms mechanisms;

    NodeAccess(NodeOptions options, Footing footing, Started started) throws IOException, PkiException {
        NodeConfig config = options.node();
        ClusterNode cluster = footing.cluster;
        Timers timers = footing.timers;
        SharedSettings settings = footing.settings;
        KeyDerivation derivation = KeyDerivation.standard(footing.random);
        started.add("key derivation", derivation);
        clusterKey = new ClusterKey(cluster.tables(), footing.random);
        accounts = new TableAccounts(
                cluster.tables(), derivation, timers::now, ServedDomains.only(() -> served(settings, config)));
        operators = new Operators(cluster.tables(), derivation);
        passwords = new PasswordStore(accounts, operators);
        callBridges = new TableCallBridges(cluster.tables(), footing.random);
        authorities = LoginMechanisms.authorities(options.xmpp().clients());
        mechanisms = new TokenMechanisms(
                cluster.tables(),
                LoginMechanisms.mechanisms(
                        options.xmpp().clients(),
                        authorities,
                        new AccountMechanisms.Keys(passwords, derivation, clusterKey),
                        settings::anonymous,
                        footing.metrics),
                timers::now,
                timers::nanos);
    }

    /** The domain of the configuration counts from the start, though it is committed only when there is a leader. */
    private static List<String> served(SharedSettings settings, NodeConfig config) {
        List<String> names = settings.domainNames();
        String configured = config.domain();
        return names.isEmpty() && configured != null ? List.of(configured) : names;
    }
}
