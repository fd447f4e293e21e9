/** Queries all members of the cluster for data that each of them has locally. */
@NullMarked
package org.trestle.runtime.query;

import org.jspecify.annotations.NullMarked;
