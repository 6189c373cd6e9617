module lanjobs

go 1.26
