package org.trestle.xmpp.handover;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.CallPlacementStore;
import org.trestle.xmpp.session.Sessions;

/**
 * Keeps the request with which a call bridge has admitted each guest, so that its next instance can be asked the same. A row is deleted
 * with its account. Stateless and thread-safe.
 */
public record AdmissionRequestStore(Cluster cluster) {
    public static final String TABLE = Accounts.DATA_TABLE_PREFIX + "guest-request";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** @param instance the latest instance that has admitted the guest */
    record Admission(String bridge, String instance, String request) {}

    /** Records an admission. An instance that has connected after the log index of the request will be asked again. */
    public CompletionStage<?> add(String guest, Jid call, Element request, long askedAtIndex) {
        String bridge = call.domain();
        CallPlacement placement = new CallPlacementStore(cluster.tables()).find(call);
        String instance = cluster.directory().attachments(bridge).stream()
                .filter(each -> each.index() <= askedAtIndex)
                .map(BridgeInstances::of)
                .filter(each -> placement == null || hasOwnedSince(askedAtIndex, placement, each))
                .findFirst()
                .orElse(BridgeInstances.NONE);
        return put(guest, new Admission(bridge, instance, request.toString()));
    }

    private boolean hasOwnedSince(long index, CallPlacement placement, String instance) {
        return BridgeInstances.idOf(placement.session()).equals(instance)
                && (placement.formers().isEmpty()
                        || !new CallPlacementStore(cluster.tables()).hasChangedSince(placement.call(), index));
    }

    CompletionStage<?> put(String guest, Admission admission) {
        byte[] row = FORMAT.write(out -> {
            out.writeUTF(admission.bridge);
            out.writeUTF(admission.instance);
            out.writeUTF(admission.request);
        });
        Precondition hasAccount = new Precondition.Exists(Sessions.ACCOUNTS, guest);
        return cluster.tables()
                .commit(Change.of().put(TABLE, guest, row).require(hasAccount).build());
    }

    /** Returns the admission of an account to a bridge, or null if it needs none. */
    @Nullable
    Admission find(String account, String bridge) {
        Row row = cluster.tables().get(TABLE, account);
        Admission admission = row == null
                ? null
                : FORMAT.read(row.value(), in -> new Admission(in.readUTF(), in.readUTF(), in.readUTF()));
        return admission != null && admission.bridge.equals(bridge) ? admission : null;
    }

    /** Reports each guest that has been admitted, on the thread that applies the log. */
    ListenerRegistration onAdmitted(Consumer<String> listener) {
        return cluster.tables().watch(TABLE, (before, after) -> {
            if (after != null) {
                listener.accept(after.key());
            }
        });
    }
}
