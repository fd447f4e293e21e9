package org.trestle.node.ldap;

import java.util.concurrent.CompletionStage;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.xml.Element;

/** Changes the vCards of accounts. Thread-safe. */
@FunctionalInterface
public interface AccountVCardUpdater {
    /** Replaces the given properties of an account's vcard-temp and keeps the others. An empty {@code PHOTO} removes the photo. */
    CompletionStage<?> merge(BareJid account, Element vcard);
}
