/** What the readers of other servers' data have in common: their input files, and the sink that receives what they read. */
@NullMarked
package org.trestle.node.migration.source;

import org.jspecify.annotations.NullMarked;
