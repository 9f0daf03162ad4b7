-- Resolves random passports with wrk: wrk -s resolve.lua http://127.0.0.1:7400 -- IDS
--
-- IDS is the file that dcann bench fill wrote, mapped into memory so that any of ten million identifiers
-- is as near as the first. The same script drives the node and its reference, so that what it costs, it costs both.
local ffi = require("ffi")

ffi.cdef [[
int open(const char *path, int flags);
long lseek(int fd, long offset, int whence);
void *mmap(void *addr, size_t length, int prot, int flags, int fd, long offset);
]]

local line = 70
local threads = 0

function setup(thread)
  threads = threads + 1
  thread:set("worker", threads)
end

function init(args)
  local fd = ffi.C.open(args[1], 0)
  local size = tonumber(ffi.C.lseek(fd, 0, 2))
  assert(fd >= 0 and size > 0 and size % line == 0, "no file of identifiers: " .. tostring(args[1]))
  ids = ffi.cast("const char *", ffi.C.mmap(nil, size, 1, 1, fd, 0))
  count = size / line
  math.randomseed(os.time() * 16 + worker)
  head, tail = "GET /1.0/identifiers/", " HTTP/1.1\r\nHost: " .. wrk.headers["Host"] .. "\r\n\r\n"
  request = uniform
end

function uniform()
  return head .. ffi.string(ids + math.random(0, count - 1) * line, line - 1) .. tail
end

-- One line for the script that started this: answers a second, and the requests that were refused or broke.
function done(summary)
  local e = summary.errors
  local bad = e.connect + e.read + e.write + e.status + e.timeout
  io.write(string.format("RESULT %.3f %d\n", (summary.requests - e.status) / (summary.duration / 1e6), bad))
end
