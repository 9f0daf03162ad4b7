// Package folders creates, moves and removes customers' folders, each of which stores one strand. Start reading at Service.
package folders
