/** Repairs the data of earlier releases across several features. Nothing here changes data that this release writes. */
@NullMarked
package org.trestle.node.migration;

import org.jspecify.annotations.NullMarked;
