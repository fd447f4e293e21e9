/** The categories of refused operations, which commands and HTTP routes report to operators. */
@NullMarked
package org.trestle.cluster.error;

import org.jspecify.annotations.NullMarked;
