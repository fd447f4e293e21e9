/**
 * Types shared by the importers of other XMPP servers' data: the input files, and the sink that receives the imported
 * records.
 */
@NullMarked
package org.trestle.migration.source;

import org.jspecify.annotations.NullMarked;
