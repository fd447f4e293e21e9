/** The support bundle: diagnostic information from all nodes in one file, with secrets removed. */
@NullMarked
package org.trestle.operations.diagnostics.support;

import org.jspecify.annotations.NullMarked;
