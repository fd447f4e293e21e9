package org.trestle.feature.ldap;

import java.util.concurrent.CompletionStage;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;

/** Changes the vCards of accounts. Thread-safe. */
@FunctionalInterface
public interface AccountVCardUpdater {
    /** Replaces the given properties of an account's vcard-temp and keeps the others. An empty {@code PHOTO} removes the photo. */
    CompletionStage<?> merge(BareJid account, Element vcard);
}
