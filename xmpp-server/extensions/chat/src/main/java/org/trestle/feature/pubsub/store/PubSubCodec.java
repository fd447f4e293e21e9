package org.trestle.feature.pubsub.store;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubConfig;
import org.trestle.feature.pubsub.model.PubSubLimits;
import org.trestle.feature.pubsub.model.PubSubNode;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.feature.pubsub.model.PublishedItem;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementReader;
import org.trestle.protocol.xml.XmlWriter;

/** Encodes and decodes the pubsub data that is stored for an account: nodes, items, vCards and private XML. */
public final class PubSubCodec {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private PubSubCodec() {}

    static byte[] encode(PubSubNode node) {
        return FORMAT.write(out -> {
            out.writeLong(node.createdMillis());
            out.writeInt(node.config().values().size());
            for (Map.Entry<PubSubOption, List<String>> option :
                    new TreeMap<>(node.config().values()).entrySet()) {
                out.writeUTF(option.getKey().field());
                out.writeInt(option.getValue().size());
                for (String value : option.getValue()) {
                    out.writeUTF(value);
                }
            }
            out.writeInt(node.affiliations().size());
            for (Map.Entry<Jid, PubSubAffiliation> entry : node.affiliations().entrySet()) {
                out.writeUTF(entry.getKey().toString());
                out.writeUTF(entry.getValue().name());
            }
            out.writeInt(node.subscriptions().size());
            for (Jid subscriber : node.subscriptions()) {
                out.writeUTF(subscriber.toString());
            }
            // Old rows end here.
            if (DelegatedAffiliations.NODES.contains(node.name())) {
                for (Jid holder : node.affiliations().keySet()) {
                    out.writeBoolean(node.delegated().contains(holder));
                }
            }
        });
    }

    /** @param presumedDelegated decides about the affiliations whose source the record does not name */
    static PubSubNode decodeNode(String name, BareJid creator, byte[] value, Predicate<Jid> presumedDelegated) {
        return FORMAT.read(value, in -> {
            long created = in.readLong();
            Map<PubSubOption, List<String>> options = new HashMap<>();
            for (int remaining = in.readInt(); remaining > 0; remaining--) {
                PubSubOption option = PubSubOption.ofField(in.readUTF());
                List<String> values = new ArrayList<>();
                for (int count = in.readInt(); count > 0; count--) {
                    values.add(in.readUTF());
                }
                if (option != null) { // Options that only a later release knows are skipped.
                    options.put(option, List.copyOf(values));
                }
            }
            Map<Jid, PubSubAffiliation> affiliations = new LinkedHashMap<>();
            for (int remaining = in.readInt(); remaining > 0; remaining--) {
                affiliations.put(Jid.of(in.readUTF()), PubSubAffiliation.valueOf(in.readUTF()));
            }
            Set<Jid> subscriptions = new LinkedHashSet<>();
            for (int remaining = in.readInt(); remaining > 0; remaining--) {
                subscriptions.add(Jid.of(in.readUTF()));
            }
            Set<Jid> delegated = new HashSet<>();
            for (Jid holder : affiliations.keySet()) {
                if (in.available() > 0 ? in.readBoolean() : presumedDelegated.test(holder)) {
                    delegated.add(holder);
                }
            }
            return new PubSubNode(
                    name, creator, created, new PubSubConfig(options), affiliations, subscriptions, delegated);
        });
    }

    static byte[] encodeItem(Jid publisher, byte[] payload) {
        return FORMAT.write(out -> {
            out.writeUTF(publisher.toString());
            VersionedEncoding.bytes(out, payload);
        });
    }

    static Jid decodePublisher(byte[] item) {
        return FORMAT.read(item, in -> Jid.of(in.readUTF()));
    }

    static PublishedItem decodeItem(String id, long publishedMillis, byte[] value) {
        return FORMAT.read(value, in -> {
            Jid publisher = Jid.of(in.readUTF());
            byte[] payload = VersionedEncoding.bytes(in);
            return new PublishedItem(id, publisher, publishedMillis, payload.length == 0 ? null : parse(payload));
        });
    }

    /** Encodes a vCard or a private XML element, and refuses one that exceeds the size limit of an item. */
    public static byte[] encodeElement(Element element) throws StanzaErrorException {
        byte[] xml = xml(element);
        if (xml.length > PubSubLimits.MAX_ITEM_BYTES) {
            throw new StanzaErrorException(
                    Condition.NOT_ACCEPTABLE,
                    "a stored element can have at most " + PubSubLimits.MAX_ITEM_BYTES / 1024 + " KiB");
        }
        return FORMAT.write(out -> VersionedEncoding.bytes(out, xml));
    }

    public static Element decodeElement(byte[] value) {
        return FORMAT.read(value, in -> parse(VersionedEncoding.bytes(in)));
    }

    static byte[] xml(@Nullable Element element) {
        return element == null ? new byte[0] : XmlWriter.bytes(List.of(element), "");
    }

    private static Element parse(byte[] xml) {
        return ElementReader.elements(xml, "").get(0);
    }
}
