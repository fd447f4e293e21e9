package org.trestle.feature.stanzaid;

import java.nio.charset.StandardCharsets;
import java.util.function.ObjIntConsumer;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.SpoofedElementFilters;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.route.RouteHooks;

/**
 * Implements XEP-0359. A normal or chat message that an account may see more than once gets a stanza ID whose
 * {@code by} attribute is that account. The ID is the same for all of the account's resources, in carbons and in the
 * offline store. The ID element is appended to the serialized message, so a message is parsed only if it already
 * contains a stanza ID.
 */
public final class StanzaIdFeature implements Feature, RouteHooks.Stamper {
    static final String NAMESPACE = "urn:xmpp:sid:0";

    private static final byte[] START = ascii("<stanza-id xmlns='" + NAMESPACE + "' id='");
    private static final byte[] BY = ascii("' by='");
    private static final byte[] END = ascii("'/>");

    private final UnguessableIds ids = new UnguessableIds();

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0359", "Unique and Stable Stanza IDs", "0.7.0");
    }

    @Override
    public void install(FeatureContext context) {
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.disco(NAMESPACE, IqHandlerScope.ACCOUNT);
        context.route().stamp(this);
    }

    /**
     * Removes the elements that only the account's server may add to a message, such as stanza IDs whose {@code by}
     * attribute is this account (XEP-0359 5.2).
     */
    @Override
    public Message sanitized(Message message, BareJid account) {
        Payload content = SpoofedElementFilters.ofAccount(account).removeFrom(message.content());
        return content.equals(message.content()) ? message : with(message, content);
    }

    @Override
    public Message stamped(Message message, BareJid account) {
        return stamped(message, account, ids::write);
    }

    @Override
    public Message stampedDeterministically(Message message, BareJid account, String sequence, int number) {
        return stamped(
                message,
                account,
                (out, at) -> UnguessableIds.derive(sequence + " " + number, message.payload(), out, at));
    }

    private static Message stamped(Message message, BareJid account, ObjIntConsumer<byte[]> id) {
        boolean needsId = message.type() == Message.Type.NORMAL || message.type() == Message.Type.CHAT;
        return !needsId || isMarked(message.content(), account)
                ? message
                : with(message, appended(message.content(), account, id));
    }

    private static Message with(Message message, Payload content) {
        return new Message(message.type(), message.to(), message.from(), message.id(), message.lang(), content);
    }

    private static boolean isMarked(Payload content, BareJid account) {
        if (content.hasChild("stanza-id", NAMESPACE)) {
            for (Element element : content.elements()) {
                if (isId(element, account)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isId(Element element, BareJid account) {
        String by = element.is("stanza-id", NAMESPACE) ? element.attribute("by") : null;
        return by != null && account.equals(Jid.parse(by));
    }

    private static Payload appended(Payload content, BareJid account, ObjIntConsumer<byte[]> id) {
        byte[] before = content.bytes();
        // A bare JID contains no character that must be escaped in an attribute.
        byte[] by = account.toString().getBytes(StandardCharsets.UTF_8);
        byte[] bytes =
                new byte[before.length + START.length + UnguessableIds.LENGTH + BY.length + by.length + END.length];
        int at = append(bytes, 0, before);
        at = append(bytes, at, START);
        id.accept(bytes, at);
        at = append(bytes, at + UnguessableIds.LENGTH, BY);
        at = append(bytes, at, by);
        append(bytes, at, END);
        return Payload.of(bytes);
    }

    private static int append(byte[] bytes, int at, byte[] more) {
        System.arraycopy(more, 0, bytes, at, more.length);
        return at + more.length;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
