package org.trestle.operations.cluster;

import java.util.List;
import java.util.Objects;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.membership.MembershipMetadataTable;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Declares the secrets in the tables of the cluster, the accounts and the XMPP core. */
public final class CoreSecrets {
    public static final String SECRET_UNUSABLE = "secretUnusable";
    public static final String SECRET_AMBIGUOUS = "secretAmbiguous";

    static final String CA = "cluster-ca";
    static final String CLUSTER_KEY = "cluster-key";

    /** This must precede all other secrets, because the holder of a member's old key could read their replacements. */
    public static final Capability<ClusterCertificates> DECLARATION = Capability.builder(ClusterCertificates.class)
            .install((node, certificates) -> node.hooks().parts().provide(ClusterCertificates.class, certificates))
            .secret(StoredSecret.of(CA, "all members get new keys, and open invitations for nodes end", "cluster")
                    .replacedBy(CoreSecrets::rotateCa))
            .secret(StoredSecret.of(CLUSTER_KEY, "the browser sessions of single sign-on end", ".auth")
                    .replacedBy(node -> Await.done(
                            new ClusterKey(node.cluster().tables(), node.random()).replace(), Await.CHANGE_TIMEOUT)))
            .secret(StoredSecret.of(
                            "login-tokens",
                            "devices with a FAST token are logged out, and log in with their passwords",
                            "of-account.fast-tokens")
                    .replacedBy(CoreSecrets::revokeTokens))
            .secret(StoredSecret.of(
                            "trust-bundle",
                            "give the nodes new certificates, and run \"xmpp cluster trust <bundle>\"",
                            "cluster")
                    .inRows(row -> row.key().equals(MembershipMetadataTable.TRUST)))
            .secret(StoredSecret.of(
                    "user-passwords",
                    "only hashes are stored, but weak passwords can be guessed from them; run \"xmpp user passwd <jid>\" at least for the administrators",
                    "users",
                    "of-account.other-form",
                    "of-account.replaced-passwords"))
            .secret(StoredSecret.of(
                    "operator-passwords",
                    "only hashes are stored, but weak passwords can be guessed from them; run \"user passwd <name>\"",
                    "operators"))
            .secret(StoredSecret.of(
                    "call-bridges",
                    "run \"xmpp callbridge set-secret <name>\" for each, which also ends the old secret of a rotation, and give the new secret to the bridge and its connectors; see \"xmpp callbridge list\"",
                    "callbridges"))
            .secret(StoredSecret.of(
                    "components",
                    "run \"xmpp component set-secret <name>\" for each, which also ends the old secret of a rotation; see \"xmpp component list\"",
                    "components"))
            .secret(StoredSecret.of(
                            "domain-certificates",
                            "give each domain a new key with \"xmpp multi_domain add\", and revoke the old certificate",
                            "domains")
                    .inRows(row -> HostedDomain.decode(row.key(), row.value()).identity() != null))
            .secret(StoredSecret.of(
                    "acme-keys",
                    "run \"pki acme renew\", and have the CA revoke the old certificate and the account",
                    ".acme"))
            .secret(StoredSecret.of(
                    "postgresql",
                    "change the database user's password, and run \"xmpp store postgres enable\"",
                    "store-database"))
            .alarm(
                    SECRET_UNUSABLE,
                    "A node cannot read a secret from a file that its options name. `about` is the node, a slash and the option.")
            .alarm(
                    SECRET_AMBIGUOUS,
                    "A node uses a secret whose file may hold something else. `about` is the node, a slash and the option.")
            .build();

    private CoreSecrets() {}

    private static void rotateCa(NodeContext node) throws ConsoleException {
        ClusterCertificates.Status status =
                Await.membership(Objects.requireNonNull(node.hooks().parts().find(ClusterCertificates.class))
                        .rotate());
        for (ClusterStatus.Peer peer : node.cluster().status().peers()) {
            ClusterCertificates.MemberCertificate certificate = status.members().get(peer.id());
            if (certificate == null || !certificate.isCurrent()) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        ClusterCertificateAlarms.absence(peer.name())
                                + ", so its holder could read new secrets; start it, or run \"xmpp cluster remove "
                                + peer.name() + "\"");
            }
        }
    }

    /** Logging the devices out also ends what a thief has already done with their tokens, such as sessions and links. */
    private static void revokeTokens(NodeContext node) throws ConsoleException {
        Await.each(
                List.copyOf(node.accounts().tokens().clientsByAccount().entrySet()),
                account -> node.accounts().revocations().revoke(account.getKey(), account.getValue()));
    }
}
