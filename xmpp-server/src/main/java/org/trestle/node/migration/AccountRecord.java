package org.trestle.node.migration;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.node.migration.source.ImportedNode;
import org.trestle.xmpp.xml.Element;

/**
 * A record of an account that waits to be imported. Archived messages take another path.
 *
 * @param digest identifies the record with its content; see {@link ImportLedger}
 * @param content the element; for a PEP node its configuration form
 * @param node the PEP node that the record describes or belongs to, or null
 * @param id the ID of a PEP item or the blocked address; otherwise empty
 * @param time when an offline message was stored
 */
record AccountRecord(
        DataKind kind,
        long digest,
        Element content,
        @Nullable ImportedNode node,
        String id,
        Instant time) {}
