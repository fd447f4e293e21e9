/** The categories of refused operations, which commands and HTTP routes report to operators. */
@NullMarked
package org.trestle.base.error;

import org.jspecify.annotations.NullMarked;
