package org.trestle.xmpp.component;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Heard;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.WriteWatch;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.xml.Element;

/**
 * One connection of a component. Both the active connection and standby connections may send. Stanzas must be from the
 * component's own domain, and those without a {@code to} address are for the server.
 */
final class ComponentConnection extends Endpoint implements WriteWatch {
    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    private final String name;
    private final DomainJid domain;
    private final DomainJid server;
    private final Components components;
    private final Unwritten unwritten = new Unwritten(memory());
    private final Heard heard = new Heard(true);
    private final Sequence sequence;
    private int pings;

    private boolean disconnected;
    private boolean finished;
    private boolean left;
    private boolean said;

    /**
     * @param name the name of the call bridge
     * @param server the local domain of which {@code domain} is a subdomain
     */
    ComponentConnection(
            String id, String name, DomainJid domain, DomainJid server, XmppStream stream, Components components) {
        super(id, Priority.RESERVED, stream, components.context());
        this.name = name;
        this.domain = domain;
        this.server = server;
        this.components = components;
        this.sequence = new Sequence(this, context().copies());
        stream.watch(this);
    }

    String name() {
        return name;
    }

    @Override
    public DomainJid address() {
        return domain;
    }

    /**
     * All connections of a component share one audience, so that the tracked presence survives a switch to another
     * connection.
     */
    @Override
    public String audience() {
        return COMPONENT_AUDIENCE + domain;
    }

    @Override
    public void stanza(Stanza stanza) {
        if (isClosed()) {
            return;
        }
        Jid from = stanza.from();
        if (from != null && !from.domain().equals(domain.domain())) {
            context().meters().strayFrom();
            end(StreamError.of(
                    StreamError.Condition.INVALID_FROM,
                    "this stream belongs to " + domain + " and cannot send as " + from));
            return;
        }

        Stanza stamped = from == null ? stanza.withFrom(domain) : stanza;
        Stanza addressed = stamped.to() == null ? stamped.withTo(server) : stamped;
        if (addressed instanceof Iq iq
                && iq.isRequest()
                && server.equals(iq.to())
                && Sequence.NAMESPACE.equals(iq.content().firstNamespace())) {
            sequence.asked(iq);
        } else {
            sequence.next();
            context().switchboard().route(addressed, this);
        }
    }

    /** A stanza that the stream has rejected also uses up a sequence number. */
    @Override
    public void answered(@Nullable Stanza reply) {
        sequence.next();
        super.answered(reply);
    }

    @Override
    public String sequence() {
        return sequence.name();
    }

    @Override
    public void until(CompletionStage<?> written) {
        sequence.until(written);
    }

    @Override
    public int number() {
        return context().copies().isOn() ? sequence.number() : 0;
    }

    @Override
    public boolean isNew(String sender, int number) {
        return heard.isNew(sender, number);
    }

    @Override
    protected boolean write(Stanza stanza, @Nullable Source source, boolean copy) {
        if (!super.write(stanza, source, copy)) {
            return false;
        }
        unwritten.add(stanza, source);
        return true;
    }

    @Override
    protected long stateBytes() {
        return heard.footprint();
    }

    @Override
    public void skipped(Source source) {
        unwritten.skip(source);
        context().switchboard().tellWritten();
    }

    @Override
    public void written(int stanzas) {
        unwritten.written(stanzas);
        context().switchboard().tellWritten();
        finish();
    }

    @Override
    public void over() {
        disconnected = true;
        finish();
    }

    /** Reroutes the unwritten stanzas once nothing more can be written to the socket. */
    private void finish() {
        if (!finished && (isClosed() || isParting()) && (disconnected || unwritten.isEmpty())) {
            finished = true;
            unwritten.drain((stanza, source) -> context().switchboard().unwritten(stanza, source, id()));
        }
        sayOver();
    }

    /** Called when every node has applied the removal of this connection from the directory. Thread-safe. */
    void left() {
        onLoop(() -> {
            left = true;
            sayOver();
        });
    }

    private void sayOver() {
        if (finished && left && !said) {
            said = true;
            context().switchboard().over(id());
        }
    }

    /**
     * Ends the stream gracefully, after every node has applied its removal from the directory; see {@link #part}.
     * Thread-safe.
     */
    void leave(StreamError error) {
        onLoop(() -> {
            part(error);
            left = true;
            finish();
        });
    }

    @Override
    protected void ask() {
        deliver(Iq.of(Iq.Type.GET, server, domain, "alive-" + ++pings, PING), null);
    }

    @Override
    protected void gone() {
        if (!stream().endedByPeer()) {
            context().switchboard().away(domain.domain());
        }
        finish();
        components.ended(this);
    }

    @Override
    public String toString() {
        return domain + " (" + id() + ')';
    }
}
