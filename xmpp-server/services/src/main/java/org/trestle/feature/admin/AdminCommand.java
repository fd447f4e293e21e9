package org.trestle.feature.admin;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.AdHocStep;

/**
 * One command of XEP-0133.
 *
 * @param name the part of the command's node name after the {@code #}, such as {@code add-user}
 * @param listed whether service discovery lists the command; executing an unlisted command only explains why it is
 *     unavailable
 */
record AdminCommand(
        String name,
        String title,
        boolean listed,
        Predicate<Jid> permitted,
        Function<Jid, CompletionStage<AdHocStep>> first)
        implements AdHocCommand {

    /** The prefix of the commands' nodes, and the FORM_TYPE of their forms. */
    static final String ADMIN = "http://jabber.org/protocol/admin";

    AdminCommand(String name, String title, Predicate<Jid> permitted, Function<Jid, CompletionStage<AdHocStep>> first) {
        this(name, title, true, permitted, first);
    }

    @Override
    public String node() {
        return ADMIN + "#" + name;
    }

    @Override
    public boolean permits(Jid requester) {
        return permitted.test(requester);
    }

    @Override
    public CompletionStage<AdHocStep> begin(Jid requester) {
        return first.apply(requester);
    }
}
