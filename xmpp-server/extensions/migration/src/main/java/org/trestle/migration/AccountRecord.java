package org.trestle.migration;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.feature.imports.MigratedRecordType;
import org.trestle.protocol.xml.Element;

/**
 * One item of an account's data, such as a roster item or a vCard, that is waiting to be imported. Archived messages
 * are imported separately, by {@link ArchiveImport}.
 *
 * @param digest a hash of the record, by which a repeated import recognizes it; see {@link ImportedRecordTracker}
 * @param content the XML element; for a PEP node, its configuration form
 * @param node the PEP node that the record describes or belongs to, or null
 * @param id the ID of a PEP item or the blocked address; otherwise empty
 * @param time when an offline message was stored
 */
record AccountRecord(
        MigratedRecordType kind,
        long digest,
        Element content,
        @Nullable ImportedPepNode node,
        String id,
        Instant time) {}
