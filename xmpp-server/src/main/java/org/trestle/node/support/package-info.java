/** The support bundle: diagnostic information from all nodes in one file, with secrets removed. */
@NullMarked
package org.trestle.node.support;

import org.jspecify.annotations.NullMarked;
