/**
 * Returns Python code that defines `function` from machine code in hexadecimal. The code is mapped from a file, so that the
 * kernel takes care of the instruction cache.
 */
export const withFunction = (code) => `import ctypes, mmap, os, time
file = os.memfd_create('code'); os.write(file, bytes.fromhex('${code}'))
libc = ctypes.CDLL(None); libc.mmap.restype = ctypes.c_void_p
function = ctypes.CFUNCTYPE(ctypes.c_uint64)(libc.mmap(None, 1, mmap.PROT_READ | mmap.PROT_EXEC, mmap.MAP_PRIVATE, file, 0))`;
