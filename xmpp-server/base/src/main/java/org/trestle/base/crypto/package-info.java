/** Message digests, HMACs and trust managers, on top of the providers of the JDK. */
@NullMarked
package org.trestle.base.crypto;

import org.jspecify.annotations.NullMarked;
