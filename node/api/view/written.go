package view

import (
	"lanjobs/fsm"
	"lanjobs/task/format/apitype"
)

// writtenOf returns JobView.Written, which is only for operators.
func writtenOf(j *fsm.Job) *apitype.WrittenView {
	amount := j.WrittenAmount()
	out := apitype.WrittenView{Files: amount.Files, Bytes: amount.Bytes, NotKept: j.WhyNotKept()}
	if out == (apitype.WrittenView{}) {
		return nil
	}
	return &out
}
