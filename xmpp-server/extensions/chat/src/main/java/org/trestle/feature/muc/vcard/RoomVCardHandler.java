package org.trestle.feature.muc.vcard;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.trestle.base.crypto.Digests;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.protocol.RoomExtension;
import org.trestle.feature.muc.protocol.RoomQuery;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Stores and serves the vCards of rooms. A stored row contains the hashes of the avatar pictures, followed by the vCard
 * XML. The hashes come first because they are read more often.
 */
record RoomVCardHandler(Tables tables) implements RoomExtension {
    static final String TABLE = Rooms.TABLE_PREFIX + "vcard";

    private static final String NAMESPACE = "vcard-temp";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final Pattern SPACE = Pattern.compile("\\s+");
    private static final int MAX_BYTES = 128 << 10;
    private static final int MAX_PICTURES = 4;

    @Override
    public List<String> features() {
        return List.of(NAMESPACE);
    }

    @Override
    public List<String> serviceFeatures() {
        return features();
    }

    @Override
    public List<Field> fields(BareJid room) {
        Row row = tables.get(TABLE, room.toString());
        String hashes = row == null ? "" : FORMAT.read(row.value(), in -> in.readUTF());
        return hashes.isEmpty()
                ? List.of()
                : List.of(Field.of(Field.Kind.TEXT_MULTI, "muc#roominfo_avatarhash", null, hashes.split(" ", -1)));
    }

    @Override
    public boolean handles(Iq.Type type, Element request) {
        return request.is("vCard", NAMESPACE);
    }

    @Override
    public void handle(RoomQuery query) {
        if (query.iq().type() == Iq.Type.GET) {
            query.read(() -> List.of(new Iq(
                    Iq.Type.RESULT, query.requester(), query.room(), query.iq().id(), null, of(query.room()))));
        } else {
            query.change(change -> set(change, query));
        }
    }

    Payload of(BareJid room) {
        Row row = tables.get(TABLE, room.toString());
        if (row == null) {
            return Payload.of(Element.of("vCard", NAMESPACE).build());
        }
        return FORMAT.read(row.value(), in -> {
            in.readUTF();
            return Payload.of(VersionedEncoding.bytes(in));
        });
    }

    private void set(Change.Builder change, RoomQuery query) throws RoomException {
        RoomException.when(
                query.affiliation() != Affiliation.OWNER,
                Condition.FORBIDDEN,
                "only owners may set the vCard of this room");
        if (query.request().children().isEmpty()) {
            change.delete(TABLE, query.room().toString());
        } else {
            query.requireAccount("set the vCard of a room");
            change.put(TABLE, query.room().toString(), encode(query.request()));
        }
        query.reconfigured(change);
    }

    static byte[] encode(Element card) throws RoomException {
        byte[] xml = Payload.of(card).bytes();
        RoomException.when(
                xml.length > MAX_BYTES,
                Condition.NOT_ACCEPTABLE,
                "the vCard of a room may have at most " + MAX_BYTES + " bytes");
        List<String> hashes = new ArrayList<>();
        for (Element each : card.children()) {
            Element picture = each.is("PHOTO", NAMESPACE) ? each.child("BINVAL", NAMESPACE) : null;
            if (picture != null && !picture.text().isBlank()) {
                hashes.add(hash(picture.text()));
            }
        }
        RoomException.when(
                hashes.size() > MAX_PICTURES,
                Condition.NOT_ACCEPTABLE,
                "the vCard of a room may have at most " + MAX_PICTURES + " pictures");
        return FORMAT.write(out -> {
            out.writeUTF(String.join(" ", hashes));
            VersionedEncoding.bytes(out, xml);
        });
    }

    /** Hashes the decoded picture, so that line breaks in the Base64 text do not matter (XEP-0153). */
    private static String hash(String base64) throws RoomException {
        try {
            byte[] picture = Base64.getDecoder().decode(SPACE.matcher(base64).replaceAll(""));
            return Digests.sha1Hex(picture);
        } catch (IllegalArgumentException unreadable) {
            throw new RoomException(Condition.BAD_REQUEST, "BINVAL must be valid Base64");
        }
    }
}
