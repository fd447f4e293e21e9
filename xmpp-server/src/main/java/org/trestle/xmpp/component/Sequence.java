package org.trestle.xmpp.component;

import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.session.Copies;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.UnderWay;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/**
 * The numbers of what a component sends over one connection. XEP-0114 cannot tell a component what a dying node has not read, so one that
 * cares names its sequence and says how far it is: the answer comes when all before is safe, and what it sends again over another
 * connection has the numbers that it had, by which receivers know it. Confined to the loop of the connection.
 */
final class Sequence {
    static final String NAMESPACE = "urn:trestle:sequence:0";

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final Pattern COUNT = Pattern.compile("[0-9]{1,18}");
    private static final int MOST_REQUESTS = 64;

    private final Endpoint connection;
    private final Copies copies;
    private final UnderWay underWay = new UnderWay();
    private String name;
    private int count;
    private int requests;

    Sequence(Endpoint connection, Copies copies) {
        this.connection = connection;
        this.copies = copies;
        this.name = connection.id();
    }

    String name() {
        return name;
    }

    /** Of the stanza that is being sent. */
    int number() {
        return count;
    }

    void next() {
        count++;
    }

    /** The stanza that is being sent is not safe before this is complete. */
    void until(CompletionStage<?> written) {
        underWay.add(count, written, connection);
    }

    void asked(Iq request) {
        Element said = request.child("sequence", NAMESPACE);
        String itsName = attribute(said, "name", NAME);
        String itsCount = attribute(said, "count", COUNT);
        if (request.type() != Iq.Type.SET || itsName == null || itsCount == null) {
            refuse(
                    request,
                    Condition.BAD_REQUEST,
                    "set a <sequence/> with a name (up to 64 letters, digits, - and _) and the count of stanzas sent so far");
            return;
        }
        name = connection.audience() + '/' + itsName;
        count = (int) Long.parseLong(itsCount); // numbers are compared as differences
        if (requests == MOST_REQUESTS) {
            refuse(
                    request,
                    Condition.RESOURCE_CONSTRAINT,
                    MOST_REQUESTS + " of these wait already; wait for an answer");
            return;
        }
        requests++;
        // The first round brings the stanzas to the loops of their receivers, the second one comes behind what these
        // write.
        underWay.whenSettled(() ->
                copies.whenSafe(connection, () -> copies.whenSafe(connection, () -> answer(request))));
    }

    private static @Nullable String attribute(@Nullable Element of, String name, Pattern form) {
        String value = of == null ? null : of.attribute(name);
        return value != null && form.matcher(value).matches() ? value : null;
    }

    private void answer(Iq request) {
        requests--;
        connection.deliver(request.result(), null);
    }

    private void refuse(Iq request, Condition condition, String text) {
        Stanza error = StanzaError.of(condition, text).error(request);
        if (error != null) {
            connection.deliver(error, null);
        }
    }
}
