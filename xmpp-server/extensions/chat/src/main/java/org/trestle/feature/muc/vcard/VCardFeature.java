package org.trestle.feature.muc.vcard;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** MUC Avatars (XEP-0486). A room announces the hash of its avatar only in service discovery, not in presence. */
public final class VCardFeature implements Feature {

    private final MucFeature muc;

    /** Creates the feature. {@code muc} must be installed before this feature. */
    public VCardFeature(MucFeature muc) {
        this.muc = muc;
    }

    /** Returns the stored form of a room's vCard, for an import. */
    public static byte[] encode(Element vCard) throws RoomException {
        return RoomVCardHandler.encode(vCard);
    }

    /** Returns a room's vCard, or null if it has none. */
    public static @Nullable Element read(Tables tables, BareJid room) {
        return tables.get(RoomVCardHandler.TABLE, room.toString()) == null
                ? null
                : new RoomVCardHandler(tables).of(room).elements().get(0);
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0486", "MUC Avatars", "0.1.0");
    }

    @Override
    public void install(FeatureContext context) {
        muc.rooms().extend(new RoomVCardHandler(context.services().cluster().tables()));
    }
}
