package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.pki.TrustBundle;
import org.trestle.cluster.transport.TlsCredential;

/**
 * Supports joining without tokens. The operator installs one certificate bundle on the joining node and on any member,
 * and holders of those certificates admit each other. This node presents whichever of its certificates is in the
 * bundle: its service certificate, as in Cisco Meeting Server, or its node certificate. Thread-safe; it reads only from
 * memory.
 */
public final class TrustBundleStore implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TrustBundleStore.class);

    private final Tables tables;
    private final Supplier<@Nullable TlsCredential> serviceCredential;
    private final Supplier<@Nullable TlsCredential> nodeCredential;
    private final ListenerRegistration watching;
    private volatile @Nullable TrustBundle bundle;

    /** The bundle that an operator has last tried to install. A removed node cannot commit it, but joins again with it. */
    private volatile @Nullable TrustBundle offered;

    public TrustBundleStore(
            Tables tables,
            Supplier<@Nullable TlsCredential> serviceCredential,
            Supplier<@Nullable TlsCredential> nodeCredential) {
        this.tables = tables;
        this.serviceCredential = serviceCredential;
        this.nodeCredential = nodeCredential;
        watching = tables.watch(MembershipMetadataTable.TABLE, (before, after) -> {
            Row row = after == null ? before : after;
            if (row != null && row.key().equals(MembershipMetadataTable.TRUST)) {
                bundle = after == null ? null : read(after);
            }
        });
    }

    private static @Nullable TrustBundle read(Row row) {
        try {
            return TrustBundle.parse(new String(row.value(), StandardCharsets.US_ASCII));
        } catch (IOException unreadable) {
            LOG.warn("the trust bundle in the cluster's state is not used: {}", unreadable.getMessage());
            return null;
        }
    }

    CompletionStage<Void> install(String pem) {
        try {
            TrustBundle parsed = TrustBundle.parse(pem);
            offered = parsed;
            byte[] row = parsed.encode();
            Change change = Change.of()
                    .put(MembershipMetadataTable.TABLE, MembershipMetadataTable.TRUST, row)
                    .build();
            return tables.commit(change).thenAccept(outcome -> {});
        } catch (IOException refusal) {
            return MembershipStepRunner.refuse(FailureCauses.describe(refusal));
        }
    }

    /**
     * Returns the credential with which this node joins a cluster without an invitation token: its certificate from the
     * trust bundle.
     */
    JoinCredential joinCredential() throws MembershipException {
        TrustBundle trusted = offered == null || bundle != null ? bundle : offered;
        if (trusted == null) {
            throw new MembershipException("joining needs a token, or a trust bundle. Print a token on a member with "
                    + "\"xmpp cluster invite\" and add it to the command; or install the certificates of all nodes on both "
                    + "with \"xmpp cluster trust <bundle>\".");
        }
        TlsCredential own = credentialIn(trusted);
        if (own == null) {
            throw new MembershipException(
                    "none of this node's certificates is in the trust bundle, so the member would not "
                            + "trust it. Add this node's certificate from \"xmpp certs\" to the bundle, and "
                            + "install the bundle again on both nodes.");
        }
        return new JoinCredential.Trusted(own, trusted);
    }

    /**
     * Returns the credential that this node presents to other holders of the bundle, or null if the bundle contains
     * none of its certificates.
     */
    public @Nullable TlsCredential credential() {
        TrustBundle trusted = bundle;
        return trusted == null ? null : credentialIn(trusted);
    }

    private @Nullable TlsCredential credentialIn(TrustBundle trusted) {
        for (TlsCredential own : new TlsCredential[] {serviceCredential.get(), nodeCredential.get()}) {
            if (own != null && trusted.contains(own.chain().get(0))) {
                return own;
            }
        }
        return null;
    }

    /** Whether the bundle holds this certificate. */
    public boolean trusts(X509Certificate certificate) {
        TrustBundle trusted = bundle;
        return trusted != null && trusted.contains(certificate);
    }

    @Override
    public void close() {
        watching.close();
    }
}
