/** Converts the PEP nodes of an import. */
@NullMarked
package org.trestle.feature.pubsub.imports;

import org.jspecify.annotations.NullMarked;
